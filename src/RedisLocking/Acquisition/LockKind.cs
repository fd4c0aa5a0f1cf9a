using RedisLocking.Availability;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Acquisition;

/// <summary>Represents a lock type, which defines the format of its lease IDs, its store, and how callers in one process share it.</summary>
/// <remarks>
/// A <em>coordinator</em> makes the Redis calls for a lock on behalf of local callers. A <em>lock entry</em> is one acquisition of the lock in Redis, which
/// consecutive leases in this process can share. A <em>detached lease</em> isn't tied to a process: any process that has its <em>handle</em> can renew or
/// release it. MinHold is the minimum time for which a lock stays held, even if it's released earlier.
/// </remarks>
/// <param name="name">The name of the lock type in metrics and spans.</param>
/// <param name="idSuffix">The suffix of its lease IDs, which scripts use to identify the lock type.</param>
/// <param name="store">The store that contains the locks.</param>
/// <param name="services">The services that all lock types share.</param>
internal abstract class LockKind(string name, string idSuffix, ILockStore store, AcquisitionServices services) : IDeadlineExtender
{
    public string Name => name;

    /// <summary>Gets the name with its indefinite article, for use in messages.</summary>
    public virtual string Description => "a " + name;

    public ILockStore Store => store;

    protected AcquisitionServices Services => services;

    /// <summary>Gets the ID suffix of its detached leases.</summary>
    public virtual string DetachedSuffix => idSuffix;

    public LeaseHost Host => services.Host;

    public IWakeChannel WakeChannel => services.Wake;

    /// <summary>
    /// Gets whether all callers in a process share one coordinator, which is the case for a mutex. Otherwise, each lock entry has a separate
    /// coordinator, and multiple entries can hold the lock concurrently.
    /// </summary>
    public virtual bool IsSharedInProcess => true;

    /// <summary>Gets whether local waiters are queued in a <see cref="PermitQueue"/>.</summary>
    public virtual bool HasPermitQueue => false;

    /// <summary>
    /// Gets the maximum number of local waiters that have a queue entry in Redis. More entries would give this process multiple consecutive turns.
    /// </summary>
    public virtual int MaxQueueEntries => Permits;

    /// <summary>
    /// Gets whether a holder can block its own request for the same lock, and so must not wait for that lock again. False only for a semaphore,
    /// regardless of its number of permits.
    /// </summary>
    public virtual bool ExcludesItself => true;

    /// <summary>Gets whether a holder can hold the lock concurrently with others, which is true for readers and semaphores.</summary>
    public virtual bool AllowsMultipleHolders => !ExcludesItself;

    /// <summary>Gets the mode of its leases. A semaphore uses <see cref="LockMode.Exclusive"/>.</summary>
    public virtual LockMode Mode => LockMode.Exclusive;

    /// <summary>Gets whether an unlimited number of callers can hold the lock concurrently.</summary>
    public bool IsReader => AllowsMultipleHolders && ExcludesItself;

    /// <summary>Gets the number of permits of a semaphore, or 1 for other lock types.</summary>
    public virtual int Permits => 1;

    /// <summary>Gets the ID of the read lease that an upgrade replaces, or null for other lock types.</summary>
    public virtual string? ReaderId => null;

    /// <summary>Gets the deadlock detector, or null if waits for this lock type don't participate in deadlock detection.</summary>
    public virtual DeadlockDetector? Deadlocks => services.Deadlocks;

    /// <summary>
    /// Gets whether an unused acquisition is undone with <see cref="LeaveAsync"/> instead of a release. This is true for an upgrade,
    /// because the read lease remains valid.
    /// </summary>
    public virtual bool LeavesIfUnused => false;

    /// <summary>Gets whether a free lock can be acquired as a detached lease in a single call.</summary>
    public virtual bool CanAcquireDetached => false;

    /// <inheritdoc cref="ILockEntryOwner.Session"/>
    public virtual LockEntry? Session => null;

    /// <summary>Gets the component that waits for replicas to acknowledge an acquisition, or null if acknowledgments aren't required.</summary>
    public ReplicaAcks? Acks => services.Acks;

    /// <summary>
    /// Gets how long a lock can pass between waiters in this process without another reply from Redis (see <see cref="Turn"/>). Zero disables
    /// passing. Any other value can change with the latency (see <see cref="PassBudget"/>).
    /// </summary>
    public TimeSpan LocalPassBudget => services.PassBudget.Current;

    /// <summary>Gets the maximum length of a <see cref="Turn"/>, which is <see cref="RedisLockOptions.MaxTurn"/> with its default applied.</summary>
    public TimeSpan MaxTurn => services.MaxTurn;

    /// <inheritdoc cref="RedisLockOptions.MaxOutage"/>
    public TimeSpan MaxOutage => services.MaxOutage;

    /// <summary>
    /// Returns whether a caller that has time left keeps waiting after a failure. If the store was never reachable, a configuration error is more
    /// likely than an outage, so the caller fails.
    /// </summary>
    /// <param name="failure">The failure.</param>
    /// <param name="outage">The time since the first call failed.</param>
    public bool CanWaitOut(StoreFailure failure, TimeSpan outage)
    {
        if (failure.IsPermanent || store.WasNeverReachable)
            return false;

        // MaxOutage limits the wait for Redis, but not the wait behind other callers after Redis has recovered.
        return outage < services.MaxOutage || failure.BacklogEffect == BacklogEffect.UsedUpTime;
    }

    /// <inheritdoc cref="OverloadPolicy.KeepsWaiting"/>
    public bool CanWaitOutOverload(TimeSpan waited) => !Host.IsClosing && !store.WasNeverReachable && services.Overload?.KeepsWaiting(waited) is true;

    public TimeSpan? ExtendDeadline(TimeSpan originalDeadline)
    {
        // A call can give up slightly before its deadline.
        var now = Host.Clock.Now;
        var overrun = (now - originalDeadline).Duration();
        return CanWaitOutOverload(overrun) ? now + store.OperationDeadline : null;
    }

    /// <summary>Returns whether the deadline of a call has passed, which can happen while its reply waits for a thread.</summary>
    public bool IsPastDeadline(TimeSpan sentAt) => Host.Clock.Now > sentAt + store.OperationDeadline;

    /// <inheritdoc cref="PassBudget.RecordRoundTrip"/>
    public void RecordRoundTrip(TimeSpan sentAt, TimeSpan repliedAt) => services.PassBudget.RecordRoundTrip(sentAt, repliedAt);

    public string CreateLeaseId(string? owner) => services.Ids.Next(idSuffix, owner);

    /// <summary>Creates a lease. <paramref name="pass"/> is its zero-based index among the consecutive leases that share the lock entry.</summary>
    public virtual RedisLease CreateLease(LockEntry entry, FencingToken token, int pass) => new(entry, token, pass);

    /// <inheritdoc cref="ILocalQueue.OnLongWait"/>
    public void OnLongWait(Waiter waiter, ExecutionContext flow) => Deadlocks?.Add(waiter, FlowLeases.GetHeld(Host.Rules, flow));

    /// <summary>Completes the wait of a deadlock victim that has been removed from its queue.</summary>
    public void FailVictim(Waiter waiter, LockDeadlockException deadlock)
    {
        Host.Metrics.RecordVictim(name);
        Host.Logger.WaitAbortedByDeadlock(waiter.Queue.Name, deadlock.Message);
        waiter.CompleteAsVictim(deadlock);
    }

    /// <summary>Called when another provider uses a different number of permits.</summary>
    public virtual void OnPermitCountMismatch(LockName lockName)
    {
    }

    /// <inheritdoc cref="ILockEntryOwner.PinAsync"/>
    public virtual Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) =>
        throw new InvalidOperationException($"The lease of a {name} cannot be pinned.");

    /// <inheritdoc cref="ILockEntryOwner.GetPinCondition"/>
    public virtual Condition? GetPinCondition(LockKeys keys, string leaseId) => null;

    /// <summary>Converts a lock entry to a detached lease.</summary>
    public abstract Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl);

    /// <summary>Returns when the MinHold of a lease elapses, or null if the lease has none or it's known to have elapsed.</summary>
    public virtual MinHoldEnd? FindMinHoldEnd(RedisLease lease)
    {
        if (lease.MinHold is not { } minHold)
            return null;

        var endsAt = lease.MinHoldStartedAt + minHold;
        return endsAt > Host.Clock.Now ? new MinHoldEnd(endsAt) : null;
    }

    /// <inheritdoc cref="MinHoldReleases.ReleaseAsync"/>
    public Task<bool> ReleaseWithMinHoldAsync(LockKeys keys, string leaseId, MinHoldEnd end) => services.MinHolds.ReleaseAsync(store, keys, leaseId, end);

    /// <summary>
    /// Removes an unused lease ID from the lock and its queue. Retries in the background, because a delayed acquire call might still add the ID.
    /// </summary>
    public void RemoveIdWithRetries(LockKeys keys, string leaseId) => services.Sweep(store, keys, leaseId);

    /// <summary>Removes the ID of a lease whose release received no reply.</summary>
    public virtual void RemoveReleasedIdWithRetries(LockKeys keys, string leaseId) => RemoveIdWithRetries(keys, leaseId);

    /// <summary>Leaves the queue. If the lock was handed to the ID concurrently, it passes to the next waiter.</summary>
    public Task LeaveAsync(LockKeys keys, string leaseId) => services.LeaveAsync(store, keys, leaseId);
}
