using RedisLocking.Core.Locks.Development;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Provides the base class for the locks of all providers. It validates arguments and specifies whether a conflict throws or returns null.
/// </summary>
/// <remarks>
/// An async flow is a call chain that shares <c>AsyncLocal</c> values, and it tracks the leases that it holds. The acquire methods aren't async, for two
/// reasons. They add the request to the caller's flow (see <see cref="FlowEntry"/>), and an async method would discard that change when it returns. An
/// additional async frame would also use more memory than the waiter itself.
/// </remarks>
internal abstract class DistributedLock : IDistributedLock
{
    protected DistributedLock(LockName name) => Name = name;

    public LockName Name { get; }

    /// <summary>Gets the names of the individual locks, in acquisition order.</summary>
    public virtual IEnumerable<LockName> Names => [Name];

    /// <summary>Gets the provider's rules for recursion, lock order and deadlock detection.</summary>
    public abstract FlowRules Rules { get; }

    /// <summary>
    /// Gets a value indicating whether a holder of this lock may have to wait for itself if it requests the lock again. False for a
    /// semaphore.
    /// </summary>
    public virtual bool ExcludesItself => true;

    /// <summary>Gets the access that a caller of this individual lock requests.</summary>
    public virtual LockAccess Access => new(LockMode.Exclusive, Permits: 1, MinHold: null);

    /// <inheritdoc cref="LeaseOptions.ShareHeld"/>
    public bool SharesHeld { get; init; }

    public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        Acquire(wait, OnConflict.ReturnNull, cancellationToken);

    public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
        Acquire(wait, OnConflict.Throw, cancellationToken)!; // A conflict throws, so the lease is never null.

    public ValueTask<LeaseHandle?> TryAcquireDetachedAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        ThrowIfNegative(wait);
        EnforceFlowRules(wait);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<LeaseHandle?>(cancellationToken)
            : AcquireDetachedCoreAsync(wait, cancellationToken);
    }

    /// <summary>Acquires this lock as part of a combined request, which has already been validated and added to the async flow.</summary>
    public ValueTask<ILockLease?> AcquirePartAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<ILockLease?>(cancellationToken)
            : AcquireCoreAsync(wait, onConflict, cancellationToken);

    /// <summary>Determines whether the lease is for this lock, or for one of its parts.</summary>
    public virtual bool IsLockOf(LockLease lease) => lease.Name == Name && lease.Rules == Rules;

    /// <summary>Determines whether a caller whose wait hasn't timed out continues to wait after a call to the store fails with this exception.</summary>
    public virtual bool ContinuesWaitingAfter(LockUnavailableException failure) => false;

    /// <summary>Checks that the current async flow does not hold this lock already.</summary>
    /// <exception cref="LockHeldByFlowException">The flow would wait for itself.</exception>
    public virtual void CheckRecursion(TimeSpan wait)
    {
        if (ExcludesItself)
            Rules.CheckRecursion(this, wait);
    }

    /// <summary>Checks the request against the locks that the current async flow holds.</summary>
    public void EnforceFlowRules(TimeSpan wait)
    {
        CheckRecursion(wait);
        Rules.CheckOrder(this, wait);
    }

    /// <summary>
    /// Returns a lease that shares an enclosing scope's lease on this lock, such as the lease of <c>RunAsync</c> or <c>[Locked]</c>. Returns null if sharing is
    /// disabled or no enclosing scope holds the lock.
    /// </summary>
    /// <inheritdoc cref="SharedLease.Create" path="/exception"/>
    public ILockLease? FindShared()
    {
        if (!SharesHeld || FlowLeases.FindScoped(this) is not { } held)
            return null;

        return SharedLease.Create(held, Access, caller: "This call");
    }

    /// <summary>
    /// Returns an array with one element for each individual lock: its shared lease, or null if it has none. If no lock has a shared lease, the
    /// method returns null instead of an array.
    /// </summary>
    protected virtual ILockLease?[]? FindSharedParts() => FindShared() is { } shared ? [shared] : null;

    /// <summary>Acquires the locks for which <see cref="FindSharedParts"/> found no lease. This method and its callers must not be async.</summary>
    /// <remarks>An individual lock has nothing left to acquire, so the default implementation returns its shared lease.</remarks>
    protected virtual ValueTask<ILockLease?> AcquireWithSharedPartsAsync(
        ILockLease?[] shared, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        new(shared[0]);

    /// <summary>Acquires the lock, and adds the lease to the caller's flow. This method and its callers must not be async.</summary>
    protected virtual ValueTask<ILockLease?> AcquireInFlowAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var entry = Rules.AddEntry(this, wait);
        return entry.CompleteAsync(AcquireCoreAsync(wait, onConflict, cancellationToken));
    }

    /// <summary>
    /// Acquires the lock. <paramref name="wait"/> is nonnegative or infinite. On a conflict, returns null or throws, as
    /// <paramref name="onConflict"/> specifies.
    /// </summary>
    protected abstract ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken);

    /// <summary>Acquires the lock as a detached lease. Returns null on a conflict.</summary>
    protected virtual async ValueTask<LeaseHandle?> AcquireDetachedCoreAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var lease = await AcquireWithoutValidation(wait, OnConflict.ReturnNull, cancellationToken).ConfigureAwait(false);
        if (lease is null)
            return null;

        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (lease is MultiLockLease multiLockLease)
                return await multiLockLease.DetachUnusedAsync().ConfigureAwait(false);
            return await lease.DetachAsync(cancellationToken: CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            await LockLease.ReleaseUnusedAsync(lease).ConfigureAwait(false); // This has no effect if the lease was detached.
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
        {
            return cancellationToken.IsCancellationRequested
                ? ValueTask.FromCanceled<ILockLease?>(cancellationToken)
                : AcquireWithSharedPartsAsync(shared, wait, onConflict, cancellationToken);
        }

        EnforceFlowRules(wait);
        if (Rules.OrderMonitor is not { } orderMonitor)
            return AcquireWithoutValidation(wait, onConflict, cancellationToken);

        var site = CallSite.Capture();
        if (wait != TimeSpan.Zero) // A request that doesn't wait can't deadlock.
            orderMonitor.RecordRequest(FlowLeases.GetHeld(Rules), Names, site);
        return orderMonitor.RecordAcquisitionAsync(AcquireWithoutValidation(wait, onConflict, cancellationToken), site);
    }

    private ValueTask<ILockLease?> AcquireWithoutValidation(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<ILockLease?>(cancellationToken);
        return Rules.TracksLeases ? AcquireInFlowAsync(wait, onConflict, cancellationToken) : AcquireCoreAsync(wait, onConflict, cancellationToken);
    }
}
