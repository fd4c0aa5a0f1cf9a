using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>A kind of lock: the form of its ids, its store, and its rules for a process.</summary>
/// <param name="name">The name in metrics and spans.</param>
/// <param name="idSuffix">The end of its lease ids, by which scripts recognize the kind.</param>
/// <param name="store">The store that keeps the locks.</param>
/// <param name="services">The services that all kinds of locks share.</param>
internal abstract class LockKind(string name, string idSuffix, ILockStore store, ContentionServices services)
{
    public string Name => name;

    /// <summary>The name with its article, for messages.</summary>
    public virtual string Description => "a " + name;

    public ILockStore Store => store;

    protected ContentionServices Services => services;

    /// <summary>The end of the ids of its detached leases.</summary>
    public virtual string DetachedSuffix => idSuffix;

    public LeaseHost Host => services.Host;

    public IWakeChannel Wake => services.Wake;

    /// <summary>
    /// Whether a process has one coordinator for all of its callers. True if only one of them can hold the lock. Otherwise
    /// each hold has its own coordinator, and several can hold the lock at once.
    /// </summary>
    public virtual bool IsSharedInProcess => true;

    /// <summary>Whether its waiters stand in a <see cref="PermitQueue"/>.</summary>
    public virtual bool HasPermitQueue => false;

    /// <summary>How many of them have a place in Redis. More places would give this process several turns in a row.</summary>
    public virtual int MostPlaces => Permits;

    /// <summary>Whether two leases of one lock can exclude each other. If so, a holder must not wait for the same lock.</summary>
    public virtual bool ExcludesItself => true;

    /// <summary>Whether a holder may have the lock beside others: a reader, or one of a semaphore.</summary>
    public virtual bool HasSeveralHolders => !ExcludesItself;

    /// <summary>The mode of its leases. <see cref="LockMode.Exclusive"/> for a semaphore too.</summary>
    public virtual LockMode Mode => LockMode.Exclusive;

    /// <summary>Whether any number of callers can hold the lock together.</summary>
    public bool IsReader => HasSeveralHolders && ExcludesItself;

    /// <summary>The number of permits of a semaphore. 1 for other kinds.</summary>
    public virtual int Permits => 1;

    /// <summary>The lease that an upgrade replaces. Null for other kinds.</summary>
    public virtual string? ReaderId => null;

    /// <summary>Searches for deadlocks. Null if the waits of this kind take no part.</summary>
    public virtual DeadlockDetector? Deadlocks => services.Deadlocks;

    /// <summary>Whether an unused grant is left instead of released. True for an upgrade, because the reader's lease continues.</summary>
    public virtual bool IsLeftUnlessTaken => false;

    /// <summary>Whether a free lock can be taken as a detached lease in one call.</summary>
    public virtual bool GrantsToHandles => false;

    /// <inheritdoc cref="IHoldOwner.Session"/>
    public virtual Hold? Session => null;

    /// <summary>Waits until replicas have a grant. Null if grants do not wait for replicas.</summary>
    public ReplicaAcks? Acks => services.Acks;

    /// <summary>How long a lock may pass from waiter to waiter in this process while other processes wait.</summary>
    public TimeSpan LocalPassBudget => services.LocalPassBudget;

    /// <inheritdoc cref="RedisLockOptions.MaxTurn"/>
    public TimeSpan MaxTurn => services.MaxTurn;

    /// <summary>
    /// Whether a caller with a wait goes on after a failure. A store that was never reached is more likely a mistake in the settings
    /// than an outage.
    /// </summary>
    /// <param name="failure">The failure.</param>
    /// <param name="outage">The time since the first call failed.</param>
    public bool WaitsOut(StoreFailure failure, TimeSpan outage) => !failure.IsLasting && store.WasReached && outage < services.MaxOutage;

    public string NextId(string? owner) => services.Ids.Next(idSuffix, owner);

    public virtual RedisLease NewLease(Hold hold, FencingToken token, int pass) => new(hold, token, pass);

    /// <inheritdoc cref="ILocalQueue.OnLongWait"/>
    public void OnLongWait(Waiter waiter, ExecutionContext flow) => Deadlocks?.Add(waiter, FlowLeases.Of(Host.Rules, flow));

    /// <summary>Ends the wait of a deadlock's victim, which has left its queue.</summary>
    public void EndVictim(Waiter waiter, LockDeadlockException deadlock)
    {
        Host.Metrics.VictimEnded(name);
        Host.Logger.Deadlocked(waiter.Queue.Name, deadlock.Message);
        waiter.EndAsVictim(deadlock);
    }

    /// <summary>Called when another provider uses a different number of permits.</summary>
    public virtual void OnPermitCountMismatch(LockName lockName)
    {
    }

    /// <inheritdoc cref="IHoldOwner.PinAsync"/>
    public virtual Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) => throw new InvalidOperationException($"The lease of a {name} cannot be pinned.");

    /// <inheritdoc cref="IHoldOwner.PinnedBy"/>
    public virtual Condition? PinnedBy(LockKeys keys, string leaseId) => null;

    /// <summary>Turns a hold into a detached lease.</summary>
    public abstract Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl);

    /// <summary>When the MinHold of a lease ends. Null if this process knows that it has passed.</summary>
    public virtual MinHoldEnd? FindMinHoldEnd(RedisLease lease) =>
        lease.MinHoldFrom + lease.MinHold is { } end && end > Host.Clock.Now ? new MinHoldEnd(end) : null;

    /// <inheritdoc cref="MinHoldReleases.ReleaseAsync"/>
    public Task<bool> ReleaseAtAsync(LockKeys keys, string leaseId, MinHoldEnd end) => services.MinHolds.ReleaseAsync(store, keys, leaseId, end);

    /// <summary>Removes an id that has no holder in this process, whatever happened to the call that it was sent in.</summary>
    public void Sweep(LockKeys keys, string leaseId) => services.Sweep(store, keys, leaseId);

    /// <summary>Same, for a lease whose release was not answered.</summary>
    public virtual void SweepReleased(LockKeys keys, string leaseId) => Sweep(keys, leaseId);

    /// <summary>Leaves the queue. If the lock was granted at the same moment, it passes to the next waiter.</summary>
    public Task LeaveAsync(LockKeys keys, string leaseId) => services.LeaveAsync(store, keys, leaseId);
}
