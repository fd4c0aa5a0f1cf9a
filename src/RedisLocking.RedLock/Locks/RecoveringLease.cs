using RedisLocking.Core.Migration;
using RedLockNet;

namespace RedisLocking.Locks;

/// <summary>Holds a mutex until disposal, and acquires a new lease if the current one is lost because of a fault.</summary>
/// <remarks>
/// RedLock.net recreates a missing key at each extension. Its callers rely on that, because <see cref="IRedLock"/> doesn't notify them of a loss.
/// A lease that was revoked on purpose, by <c>MaxHold</c>, an administrator or a shutdown, isn't replaced.
/// </remarks>
internal sealed class RecoveringLease : IAsyncDisposable
{
    private const int RenewalsPerTtl = 3;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _disposal = new();
    private readonly CancellationToken _disposalToken;
    private readonly IDistributedLock _mutex;
    private readonly TimeProvider _time;
    private ILockLease _current;
    private RedLockStatus _statusIfLost = RedLockStatus.Expired;

    public RecoveringLease(IDistributedLock mutex, ILockLease lease, TimeProvider time)
    {
        _disposalToken = _disposal.Token;
        _mutex = mutex;
        _time = time;
        _current = lease;
        RenewalInterval = (lease.Ttl ?? LeaseOptions.DefaultTtl) / RenewalsPerTtl;
        RecoverWhenLost(lease);
    }

    /// <summary>Gets the time between two renewals, which is also the time between two attempts to reacquire the lock.</summary>
    public TimeSpan RenewalInterval { get; }

    /// <summary>Gets <see cref="RedLockStatus.Acquired"/> while the lock is held. Otherwise, gets the reason why it isn't.</summary>
    public RedLockStatus Status
    {
        get
        {
            try
            {
                Volatile.Read(ref _current).ThrowIfLost();
                return RedLockStatus.Acquired;
            }
            catch (LockLostException)
            {
                lock (_gate)
                    return _statusIfLost;
            }
        }
    }

    /// <summary>Stops any recovery and releases the current lease. Must be called only once.</summary>
    public ValueTask DisposeAsync()
    {
        _disposal.Cancel();
        _disposal.Dispose();

        // After the cancellation, TryReplace rejects new leases, so this lease is the last one.
        ILockLease lastLease;
        lock (_gate)
            lastLease = _current;
        return lastLease.DisposeAsync();
    }

    // If TogetherWith is used, the lease consists of a RedisLocking lease and a RedLock.net lock, and only a loss of the RedisLocking lease starts a
    // recovery. A recovery first releases both, so after a loss of only the RedLock.net lock, it would let a waiter acquire a lock that's still in use.
    private void RecoverWhenLost(ILockLease lease)
    {
        if (lease.FindProviderLease() is not { } providerLease)
            return;

        providerLease.Lost.UnsafeRegister(OnLost, state: null);

        // The recovery runs on the thread pool, because it logs, and the threads that signal a loss must not run loggers. The execution context
        // doesn't flow, so that the recovery doesn't inherit the leases of an async flow.
        void OnLost(object? state)
        {
            if (providerLease.IsLossUnintended)
                ThreadPool.UnsafeQueueUserWorkItem(lost => _ = RecoverAsync(lost), lease, preferLocal: false);
        }
    }

    private async Task RecoverAsync(ILockLease lost)
    {
        // Redis might still have the lost lease, for example on a minority of a quorum. Release it, so that it doesn't block the new one.
        await lost.DisposeAsync().ConfigureAwait(false);

        ILockLease? lease;
        try
        {
            lease = await TryAcquireAsync().ConfigureAwait(false);
            while (lease is null)
            {
                await Task.Delay(RenewalInterval, _time, _disposalToken).ConfigureAwait(false);
                lease = await TryAcquireAsync().ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // This lock or its provider was disposed.
            return;
        }

        if (!TryReplace(lease))
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            return;
        }

        RecoverWhenLost(lease);
        lease.FindProviderLease()?.Rules.Logger.LockReacquired(lease.Name);
    }

    /// <summary>Makes one attempt to acquire the lock. If it fails, records the reason and returns null.</summary>
    private async Task<ILockLease?> TryAcquireAsync()
    {
        var status = RedLockStatus.Conflicted;
        try
        {
            var lease = await _mutex.TryAcquireAsync(TimeSpan.Zero, _disposalToken).ConfigureAwait(false);
            if (lease is not null)
                return lease;
        }
        catch (LockUnavailableException unavailable)
        {
            status = unavailable.IsOtherKind ? RedLockStatus.Conflicted : RedLockStatus.NoQuorum;
        }

        lock (_gate)
            _statusIfLost = status;
        return null;
    }

    private bool TryReplace(ILockLease lease)
    {
        lock (_gate)
        {
            if (_disposalToken.IsCancellationRequested)
                return false;

            Volatile.Write(ref _current, lease);
            _statusIfLost = RedLockStatus.Expired;
            return true;
        }
    }
}
