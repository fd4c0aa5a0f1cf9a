using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;
using RedLockNet;

namespace RedisLocking.Locks;

/// <summary>Represents an acquired mutex as an <see cref="IRedLock"/>.</summary>
internal sealed class AcquiredRedLock(IDistributedLock mutex, ILockLease firstLease, TimeProvider time) : IRedLock
{
    private readonly RecoveringLease _lease = new(mutex, firstLease, time);
    private readonly long _acquiredAt = time.GetTimestamp();
    private int _extendCount;
    private int _isDisposed;

    public string Resource => OldNames.GetOriginalName(firstLease.Name);

    /// <summary>Gets the ID of the first lease. As in RedLock.net, the value doesn't change when the lock is reacquired.</summary>
    public string LockId => firstLease.LeaseId;

    public bool IsAcquired => Status == RedLockStatus.Acquired;

    public RedLockStatus Status => Volatile.Read(ref _isDisposed) == 0 ? _lease.Status : RedLockStatus.Unlocked;

    /// <summary>Gets a summary that treats the provider as one instance, regardless of how many Redis servers it uses.</summary>
    public RedLockInstanceSummary InstanceSummary => Status switch
    {
        RedLockStatus.Acquired => new RedLockInstanceSummary(acquired: 1, conflicted: 0, error: 0),
        RedLockStatus.Conflicted => new RedLockInstanceSummary(acquired: 0, conflicted: 1, error: 0),
        RedLockStatus.Expired or RedLockStatus.NoQuorum => new RedLockInstanceSummary(acquired: 0, conflicted: 0, error: 1),
        _ => default,
    };

    /// <summary>Gets the number of renewals that were due up to the last time the lock was known to be held.</summary>
    /// <remarks>The value is calculated because providers don't count the renewals of each lease, and in-memory leases aren't renewed.</remarks>
    public int ExtendCount => UpdateExtendCount();

    public void Dispose()
    {
        if (TryMarkDisposed())
            BlockedThread.Wait(_lease.DisposeAsync);
    }

    public ValueTask DisposeAsync() => TryMarkDisposed() ? _lease.DisposeAsync() : ValueTask.CompletedTask;

    private bool TryMarkDisposed()
    {
        // The count no longer increases after disposal, so store its final value first.
        UpdateExtendCount();
        return Interlocked.Exchange(ref _isDisposed, 1) == 0;
    }

    private int UpdateExtendCount()
    {
        var dueRenewals = (int)(time.GetElapsedTime(_acquiredAt) / _lease.RenewalInterval);
        if (dueRenewals > _extendCount && IsAcquired)
            _extendCount = dueRenewals;
        return _extendCount;
    }
}
