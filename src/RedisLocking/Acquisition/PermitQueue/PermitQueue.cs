using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Queues the callers in this process that wait for one semaphore or reader-writer lock, in arrival order. The queue exists only
/// while it has waiters or pending work. This file manages the waiters. The other files manage their queue entries in Redis, give
/// them lock entries, and complete waits without a lease.
/// </summary>
/// <remarks>
/// <para>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. A <em>coordinator</em> makes the Redis
/// calls for one such acquisition, and a <em>step</em> describes I/O for it to perform. The <em>gate</em> is an in-process lock, which a partition of the
/// lock table (a <em>stripe</em>) provides.
/// </para>
/// <para>
/// Adjacent waiters with the same mode and lease settings form a <see cref="WaiterGroup"/>. A group has at most one <see cref="PermitCoordinator"/>
/// per waiter, and whichever coordinator gets a lock entry first serves the group's first waiter. The stripe's gate guards the queue, its groups and
/// their coordinators. One transition can affect multiple coordinators, so their steps are collected and run after the gate is released
/// (<see cref="RunSteps"/>).
/// </para>
/// </remarks>
internal sealed partial class PermitQueue(LockTable.Stripe stripe, LockKeys keys, PermitQueue.Key key)
{
    private readonly LinkedList<WaiterGroup> _groups = [];
    private bool _isRemoved;
    private int _waiterCount;

    /// <summary>The arrival number of the latest waiter. Waiters are numbered consecutively, starting at 1.</summary>
    private long _latestArrival;

    public LockName Name => keys.Name;

    /// <summary>Gets whether a <see cref="BlockedThread"/> has ever joined the queue. That thread might still be waiting for a step to run.</summary>
    public bool MayHaveBlockedCaller { get; private set; }

    /// <summary>Adds a waiter. Run the returned step with <paramref name="coordinator"/> after releasing the gate.</summary>
    public Step Join_NeedsGate(Waiter waiter, LockKind kind, LeaseTerms terms, out LockCoordinator coordinator)
    {
        var group = GetOrAddLastGroup_NeedsGate(kind, terms);
        waiter.Enter_NeedsGate(group, terms, isLastAttempt: false);
        _latestArrival++;
        waiter.Arrival = _latestArrival;
        MayHaveBlockedCaller |= BlockedThread.Current is not null;
        group.Waiters.Add(waiter);
        _waiterCount++;

        // A group is uncovered if it has fewer coordinators than waiters. Only the first such group can add a queue entry, which preserves the order.
        _firstUncovered ??= group.Node;

        var canAddQueueEntry = _firstUncovered == group.Node && HasRoomFor(group);
        if (!canAddQueueEntry)
        {
            coordinator = GetCoordinator(group);
            return Step.RecordWaiterMetric(waitersAhead: _waiterCount - 1);
        }

        var added = AddCoordinator_NeedsGate(group, inFront: false, out var join);
        _ = AdvanceToUncoveredGroup_NeedsGate(); // The group might now have a coordinator for each waiter.
        coordinator = added;
        if (!HasSteps)
            return join;

        // Entries must join the queue in Redis in order, so this step runs after the pending ones.
        AddStep_NeedsGate(added, join);
        return Step.None;
    }

    public bool HasWaiter_NeedsGate(Func<Waiter, bool> predicate) => _groups.Any(group => group.Waiters.Any(predicate));

    private WaiterGroup GetOrAddLastGroup_NeedsGate(LockKind kind, LeaseTerms terms)
    {
        if (_groups.Last?.Value is { } lastGroup && lastGroup.IsFor(kind, terms))
            return lastGroup;

        var group = new WaiterGroup(this, kind, terms);
        _groups.AddLast(group.Node);
        return group;
    }

    /// <summary>Removes a waiter, and any coordinator that its group no longer needs. Call <see cref="Reconcile_NeedsGate"/> afterward.</summary>
    private void Remove_NeedsGate(WaiterGroup group, Waiter waiter)
    {
        group.Waiters.Remove(waiter);
        _waiterCount--;
        WithdrawSurplus_NeedsGate(group);
        if (group.Waiters.Count > 0)
            return;
        if (_firstUncovered == group.Node)
            _firstUncovered = group.Node.Next;
        _groups.Remove(group.Node);
    }

    /// <summary>Requests any missing queue entries and fencing tokens. This is the last part of every transition.</summary>
    private void Reconcile_NeedsGate()
    {
        AddQueueEntries_NeedsGate();
        FetchTokensIfNeeded_NeedsGate();
        EnsureReplyForOverdue_NeedsGate();
        RemoveIfUnused_NeedsGate();
    }

    // A provider that is being disposed waits until the queue is removed, so the queue must remain until its steps have run.
    private void RemoveIfUnused_NeedsGate()
    {
        var isInUse = _waiterCount > 0 || HasSteps || _tokens.HasPendingRequest;
        if (_isRemoved || isInUse)
            return;
        _isRemoved = true;
        stripe.Remove_NeedsGate(key);
    }

    /// <summary>
    /// Identifies a queue. Callers that specify a different number of permits or a different lock type have separate queues, so
    /// that each variant reaches Redis.
    /// </summary>
    /// <param name="Name">The name of the lock.</param>
    /// <param name="Permits">The number of permits, or 0 for a reader-writer lock.</param>
    internal readonly record struct Key(LockName Name, int Permits)
    {
        public static Key Create(LockKind kind, LockName name) => new(name, kind.ExcludesItself ? 0 : kind.Permits);
    }
}
