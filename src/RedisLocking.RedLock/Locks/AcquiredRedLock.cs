using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;
using RedLockNet;

namespace RedisLocking.Locks;

/// <summary>A lease as a lock of RedLock.net.</summary>
internal sealed class AcquiredRedLock(ILockLease lease, TimeProvider time) : IRedLock
{
    private const int RenewalsPerTtl = 3;

    private readonly long _acquiredAt = time.GetTimestamp();
    private int _extensions;
    private int _isDisposed;

    public string Resource => OldNames.TextOf(lease.Name);

    public string LockId => lease.LeaseId;

    public bool IsAcquired => Status == RedLockStatus.Acquired;

    public RedLockStatus Status
    {
        get
        {
            if (Volatile.Read(ref _isDisposed) != 0)
                return RedLockStatus.Unlocked;
            try
            {
                // Unlike the token of the lease, this allocates nothing.
                lease.ThrowIfLost();
                return RedLockStatus.Acquired;
            }
            catch (LockLostException)
            {
                return RedLockStatus.Expired;
            }
        }
    }

    /// <summary>The provider counts as one instance, however many servers it uses.</summary>
    public RedLockInstanceSummary InstanceSummary => Status switch
    {
        RedLockStatus.Acquired => new RedLockInstanceSummary(1, 0, 0),
        RedLockStatus.Expired => new RedLockInstanceSummary(0, 0, 1),
        _ => default,
    };

    /// <summary>The renewals that were due while the lock was known to be held. Providers do not count them for each lease, and the one in memory needs none.</summary>
    public int ExtendCount => CountExtensions();

    public void Dispose()
    {
        if (TryDispose())
            BlockedThread.Wait(lease.DisposeAsync);
    }

    public ValueTask DisposeAsync() => TryDispose() ? lease.DisposeAsync() : ValueTask.CompletedTask;

    private bool TryDispose()
    {
        CountExtensions();
        return Interlocked.Exchange(ref _isDisposed, 1) == 0;
    }

    private int CountExtensions()
    {
        var due = (int)(time.GetElapsedTime(_acquiredAt) * RenewalsPerTtl / (lease.Ttl ?? LeaseOptions.DefaultTtl));
        if (due > _extensions && IsAcquired)
            _extensions = due;
        return _extensions;
    }
}
