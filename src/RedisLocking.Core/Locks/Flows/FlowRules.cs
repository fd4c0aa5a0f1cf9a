using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks.Development;

namespace RedisLocking.Core.Locks.Flows;

/// <summary>
/// Checks a request against the locks that its async flow holds. Each provider has one object, so it also tells whether a
/// lock and a lease belong to the same provider.
/// </summary>
/// <param name="options">Valid options. They are read only once.</param>
/// <param name="logger">The provider's logger.</param>
/// <param name="watch">See <see cref="Watch"/>.</param>
internal sealed class FlowRules(DeadlockOptions options, ILogger logger, FlowWatch? watch = null)
{
    private readonly LockRuleAction _recursion = options.Recursion ?? (watch is null ? LockRuleAction.Allow : LockRuleAction.Log);
    private readonly LockRuleAction _outOfOrder = options.OutOfOrder ?? (options.Order.Count == 0 ? LockRuleAction.Allow : LockRuleAction.Refuse);
    private readonly LockOrder _order = new([.. options.Order]);

    /// <summary>Creates the rules of the default options.</summary>
    public FlowRules()
        : this(new DeadlockOptions(), NullLogger.Instance)
    {
    }

    /// <summary>Records where and in which order locks are taken. Null unless the provider's DevelopmentHelp is on.</summary>
    public FlowWatch? Watch => watch;

    public ILogger Logger => logger;

    /// <summary>After how long a wait searches for a deadlock. Null if no wait does.</summary>
    public TimeSpan? SearchAfter { get; } = options.Detect ? options.SearchAfter : null;

    /// <summary>Whether a cycle gets its victim as soon as it is found.</summary>
    public bool HasQuickVictims { get; } = options.QuickVictim;

    /// <summary>Whether anything needs to know the leases that a flow has acquired.</summary>
    public bool TracksLeases => SearchAfter is not null || watch is not null || _recursion != LockRuleAction.Allow || _outOfOrder != LockRuleAction.Allow;

    /// <summary>Whether a wait of this length can last long enough to search for a deadlock.</summary>
    public bool Searches(TimeSpan wait) => SearchAfter is { } after && (wait > after || wait == Timeout.InfiniteTimeSpan);

    /// <summary>Adds a request to the current flow.</summary>
    /// <remarks>
    /// Unless recursion is refused, a flow that expects to get a lock again has given the first lease to another task. An
    /// example is a loop that takes a permit for each task that it starts. Such a flow does not wait for itself.
    /// </remarks>
    public FlowEntry AddEntry(DistributedLock requested, TimeSpan wait)
    {
        var expectsGrant = wait != TimeSpan.Zero || !requested.ExcludesItself;
        return FlowEntry.Add(passedOn: expectsGrant && _recursion != LockRuleAction.Refuse ? requested : null);
    }

    /// <summary>Checks that the flow does not hold a single lock already.</summary>
    /// <exception cref="LockHeldByFlowException">The flow would wait for itself.</exception>
    public void CheckRecursion(DistributedLock requested, TimeSpan wait)
    {
        if (FlowLeases.FindScoped(requested) is { IsLive: true } scoped)
            throw HeldByFlow(scoped);
        if ((_recursion == LockRuleAction.Allow && !requested.SharesHeld) || !FlowEntry.HasLeases)
            return;
        if (Array.Find(FlowLeases.Of(this), requested.IsLockOf) is not { IsLive: true } held)
            return;

        if (_recursion == LockRuleAction.Refuse)
            throw HeldByFlow(held);
        if (requested.SharesHeld)
            logger.CannotShare(held.Name);
        else if (wait != TimeSpan.Zero)
            logger.RequestedAgain(held.Name, CallSite.Here(), watch?.SiteOf(held) ?? "a place that DevelopmentHelp would name");
    }

    /// <summary>Checks the order of the locks. A request that does not wait cannot deadlock, so it may have any order.</summary>
    /// <exception cref="LockOrderException">The request is against the order.</exception>
    public void CheckOrder(DistributedLock requested, TimeSpan wait)
    {
        if (_outOfOrder == LockRuleAction.Allow || wait == TimeSpan.Zero)
            return;
        if (_order.FindViolation(FlowLeases.Of(this).Select(lease => lease.Name), requested.Names) is not var (name, held))
            return;

        if (_outOfOrder == LockRuleAction.Refuse)
            throw new LockOrderException(name, held);
        logger.OutOfOrder(name, held, CallSite.Here());
    }

    private LockHeldByFlowException HeldByFlow(LockLease held) =>
        new(held.Name, watch is null ? null : $"It was taken at {watch.SiteOf(held)} and requested again at {CallSite.Here()}.");
}
