using RedisLocking.Core.Locks.Development;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Locks;

/// <summary>The common part of all providers' locks. It checks the arguments and passes on how the caller wants to be told about a conflict.</summary>
/// <remarks>The methods are not async, because an extra async frame per wait would take more memory than the waiter itself.</remarks>
internal abstract class DistributedLock : IDistributedLock
{
    protected DistributedLock(LockName name) => Name = name;

    public LockName Name { get; }

    /// <summary>The names of the single locks, in the order in which they are taken.</summary>
    public virtual IEnumerable<LockName> Names => [Name];

    /// <summary>The rules of the lock's provider.</summary>
    public abstract FlowRules Rules { get; }

    /// <summary>Whether a holder of this lock may have to wait for itself if it requests the lock again. False for a semaphore.</summary>
    public virtual bool ExcludesItself => true;

    /// <summary>What a caller of this single lock asks for.</summary>
    public virtual LockAccess Access => new(LockMode.Exclusive, Permits: 1, MinHold: null);

    /// <inheritdoc cref="LeaseOptions.ShareHeld"/>
    public bool SharesHeld { get; init; }

    public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        Acquire(wait, OnConflict.ReturnNull, cancellationToken);

    public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        Acquire(wait, OnConflict.Throw, cancellationToken)!;

    public ValueTask<LeaseHandle?> TryAcquireDetachedAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        ThrowIfNegative(wait);
        ThrowIfAgainstRules(wait);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LeaseHandle?>(cancellationToken)
            : AcquireDetachedCoreAsync(wait, cancellationToken);
    }

    /// <summary>Acquires one of several locks. The request for all of them has been checked and added to the flow already.</summary>
    public ValueTask<ILockLease?> AcquirePartAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<ILockLease?>(cancellationToken) : AcquireCoreAsync(wait, onConflict, cancellationToken);

    /// <summary>Whether the lease is for this lock, or for one of its parts.</summary>
    public virtual bool IsLockOf(LockLease lease) => lease.Name == Name && lease.Rules == Rules;

    /// <summary>Whether a caller with time left goes on waiting after this failure of a single call.</summary>
    public virtual bool WaitsOut(LockUnavailableException failure) => false;

    /// <summary>Checks that the current async flow does not hold this lock already.</summary>
    /// <exception cref="LockHeldByFlowException">The flow would wait for itself.</exception>
    public virtual void CheckRecursion(TimeSpan wait)
    {
        if (ExcludesItself)
            Rules.CheckRecursion(this, wait);
    }

    /// <summary>Checks the request against the locks that the current async flow holds.</summary>
    public void ThrowIfAgainstRules(TimeSpan wait)
    {
        CheckRecursion(wait);
        Rules.CheckOrder(this, wait);
    }

    /// <summary>Shares the lease of this single lock that the current async flow runs under. Null if there is none, or if the options do not say so.</summary>
    /// <inheritdoc cref="SharedLease.Of" path="/exception"/>
    public ILockLease? FindShared() => SharesHeld && FlowLeases.FindScoped(this) is { } held ? SharedLease.Of(held, Access, "This call") : null;

    /// <summary>The shared lease of each of its locks, or null in its place. Null if it shares none.</summary>
    protected virtual ILockLease?[]? FindSharedParts() => FindShared() is { } shared ? [shared] : null;

    /// <summary>Acquires what <see cref="FindSharedParts"/> has not found. This method and its callers must not be async.</summary>
    protected virtual ValueTask<ILockLease?> AcquireSharingAsync(ILockLease?[] shared, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) => new(shared[0]);

    /// <summary>Acquires the lock, and adds the lease to the caller's flow. This method and its callers must not be async.</summary>
    protected virtual ValueTask<ILockLease?> AcquireInFlowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        Rules.AddEntry(this, wait).CompleteAsync(AcquireCoreAsync(wait, onConflict, cancellationToken));

    /// <summary>Acquires the lock. <paramref name="wait"/> is 0 or more, or infinite. Returns null on a conflict if the caller asked for that.</summary>
    protected abstract ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken);

    /// <summary>Acquires the lock as a detached lease. Returns null on a conflict.</summary>
    protected virtual async ValueTask<LeaseHandle?> AcquireDetachedCoreAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        if (await AcquireUnchecked(wait, OnConflict.ReturnNull, cancellationToken).ConfigureAwait(false) is not { } lease)
            return null;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (lease is JointLease joint)
                return await joint.DetachUnusedAsync().ConfigureAwait(false);
            return await lease.DetachAsync(cancellationToken: CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            await LockLease.GiveBackAsync(lease).ConfigureAwait(false); // Does nothing if the handle has the lock.
        }
    }

    private void ThrowIfNegative(TimeSpan wait)
    {
        if (wait < TimeSpan.Zero && wait != Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(nameof(wait), wait, $"The wait for lock '{Name}' must be 0 or more, or Timeout.InfiniteTimeSpan.");
    }

    private ValueTask<ILockLease?> Acquire(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        ThrowIfNegative(wait);
        if (FindSharedParts() is { } shared)
            return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<ILockLease?>(cancellationToken) : AcquireSharingAsync(shared, wait, onConflict, cancellationToken);

        ThrowIfAgainstRules(wait);
        if (Rules.Watch is not { } watch)
            return AcquireUnchecked(wait, onConflict, cancellationToken);

        var site = CallSite.Here();
        if (wait != TimeSpan.Zero) // Without a wait there is no deadlock.
            watch.RecordRequest(FlowLeases.Of(Rules), Names, site);
        return watch.RecordGrantAsync(AcquireUnchecked(wait, onConflict, cancellationToken), site);
    }

    private ValueTask<ILockLease?> AcquireUnchecked(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<ILockLease?>(cancellationToken);
        return Rules.TracksLeases ? AcquireInFlowAsync(wait, onConflict, cancellationToken) : AcquireCoreAsync(wait, onConflict, cancellationToken);
    }
}
