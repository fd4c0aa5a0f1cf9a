using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks.Development;

namespace RedisLocking.Core.Locks.Flows;

/// <summary>
/// Validates a request against the locks that its async flow holds. Each provider has one instance, so the instance also identifies the
/// provider of a lock or lease.
/// </summary>
/// <remarks>
/// An <em>async flow</em> is a chain of calls that share an execution context. <em>Recursion</em> is a request for a lock that the flow already holds.
/// </remarks>
/// <param name="options">The validated options, which are read only once.</param>
/// <param name="logger">The provider's logger.</param>
/// <param name="orderMonitor">See <see cref="OrderMonitor"/>.</param>
internal sealed class FlowRules(DeadlockOptions options, ILogger logger, LockOrderMonitor? orderMonitor = null)
{
    private readonly LockRuleAction _recursion = options.Recursion ?? GetDefaultRecursionAction(orderMonitor);
    private readonly LockRuleAction _outOfOrder = options.OutOfOrder ?? GetDefaultOutOfOrderAction(options);
    private readonly LockOrder _order = new([.. options.Order]);

    /// <summary>Creates the rules of the default options.</summary>
    public FlowRules()
        : this(new DeadlockOptions(), NullLogger.Instance)
    {
    }

    /// <summary>
    /// Gets the object that records where and in which order locks are acquired, or null if the provider's DevelopmentHelp option is
    /// disabled.
    /// </summary>
    public LockOrderMonitor? OrderMonitor => orderMonitor;

    public ILogger Logger => logger;

    /// <summary>Gets the time after which a waiter searches for a deadlock, or null if detection is disabled.</summary>
    public TimeSpan? SearchAfter { get; } = options.Detect ? options.SearchAfter : null;

    /// <summary>Gets a value indicating whether a deadlock is broken as soon as it's detected, rather than as late as possible.</summary>
    public bool HasQuickVictims { get; } = options.QuickVictim;

    /// <summary>Gets a value indicating whether any enabled feature needs to track the leases that an async flow acquires.</summary>
    public bool TracksLeases =>
        SearchAfter is not null || orderMonitor is not null || _recursion != LockRuleAction.Allow || _outOfOrder != LockRuleAction.Allow;

    /// <summary>Determines whether a wait of this length can last long enough to search for a deadlock.</summary>
    public bool MaySearchForDeadlock(TimeSpan wait) => SearchAfter is { } after && (wait > after || wait == Timeout.InfiniteTimeSpan);

    /// <summary>Adds a request to the current flow.</summary>
    /// <remarks>
    /// If a flow waits for a lock that it has already acquired, or requests another permit of the same semaphore, it's assumed to have passed the first
    /// lease to another task, so it isn't waiting for itself. An example is a loop that acquires a permit for each task that it starts. The assumption
    /// isn't made if recursion is rejected.
    /// </remarks>
    public FlowEntry AddEntry(DistributedLock requested, TimeSpan wait)
    {
        var expectsToAcquire = wait != TimeSpan.Zero || !requested.ExcludesItself;
        var assumesLeaseWasTransferred = expectsToAcquire && _recursion != LockRuleAction.Refuse;
        return FlowEntry.Add(transferredLock: assumesLeaseWasTransferred ? requested : null);
    }

    /// <summary>
    /// Checks that the async flow doesn't already hold an individual lock. A lease that the flow runs under, such as a <c>RunAsync</c> lease, always causes an
    /// exception. For a lease that the flow acquired directly, <c>DeadlockOptions.Recursion</c> determines whether the request is rejected.
    /// </summary>
    /// <exception cref="LockHeldByFlowException">The flow would wait for itself.</exception>
    public void CheckRecursion(DistributedLock requested, TimeSpan wait)
    {
        if (FlowLeases.FindScoped(requested) is { IsLive: true } scoped)
            throw CreateHeldByFlowException(scoped);

        var checksAcquiredLeases = _recursion != LockRuleAction.Allow || requested.SharesHeld;
        if (!checksAcquiredLeases || !FlowEntry.HasLeases)
            return;
        var held = Array.Find(FlowLeases.GetHeld(this), requested.IsLockOf);
        if (held is not { IsLive: true })
            return;

        if (_recursion == LockRuleAction.Refuse)
            throw CreateHeldByFlowException(held);
        if (requested.SharesHeld)
            logger.HeldLeaseNotShareable(held.Name);
        else if (wait != TimeSpan.Zero)
            LogRepeatedRequest(held);
    }

    /// <summary>Checks the order of the locks. A request that does not wait cannot deadlock, so it may have any order.</summary>
    /// <exception cref="LockOrderException">The request violates the lock order.</exception>
    public void CheckOrder(DistributedLock requested, TimeSpan wait)
    {
        if (_outOfOrder == LockRuleAction.Allow || wait == TimeSpan.Zero)
            return;

        var heldNames = FlowLeases.GetHeld(this).Select(lease => lease.Name);
        if (_order.FindViolation(heldNames, requested.Names) is not { } violation)
            return;

        if (_outOfOrder == LockRuleAction.Refuse)
            throw new LockOrderException(violation.Requested, violation.Held);
        logger.LockOrderViolated(violation.Requested, violation.Held, CallSite.Capture());
    }

    private static LockRuleAction GetDefaultRecursionAction(LockOrderMonitor? orderMonitor) => orderMonitor is null ? LockRuleAction.Allow : LockRuleAction.Log;

    private static LockRuleAction GetDefaultOutOfOrderAction(DeadlockOptions options) =>
        options.Order.Count == 0 ? LockRuleAction.Allow : LockRuleAction.Refuse;

    private void LogRepeatedRequest(LockLease held)
    {
        var site = CallSite.Capture();
        var firstSite = orderMonitor?.GetCallSite(held) ?? "an unknown location (enable DevelopmentHelp to record it)";
        logger.HeldLockRequestedAgain(held.Name, site, firstSite);
    }

    private LockHeldByFlowException CreateHeldByFlowException(LockLease held)
    {
        var callSites = orderMonitor is null ? null : $"It was acquired at {orderMonitor.GetCallSite(held)} and requested again at {CallSite.Capture()}.";
        return new LockHeldByFlowException(held.Name, callSites);
    }
}
