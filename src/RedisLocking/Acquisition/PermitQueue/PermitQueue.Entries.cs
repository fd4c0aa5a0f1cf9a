namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that add and remove entries in the Redis queue for the first local waiters, up to <see cref="LockKind.MaxQueueEntries"/>.
/// The entries exist even while this process holds every permit, so that only Redis decides whether a permit is available, and each waiter's outcome
/// is based on a reply. Each entry is managed by one <see cref="PermitCoordinator"/>. An idle coordinator has already acquired the lock, so it isn't
/// counted as a queue entry.
/// </summary>
/// <remarks>
/// A <em>group</em> contains adjacent waiters with the same mode and lease settings. To <em>withdraw</em> a coordinator is to remove it from its group, and
/// to make it leave the Redis queue or release the lock. A waiter is <em>overdue</em> if it has no time left and waits only for the result of a pending call.
/// Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the
/// gate is released.
/// </remarks>
internal sealed partial class PermitQueue
{
    /// <summary>The first group that is <em>uncovered</em>, which means that it has fewer coordinators than waiters.</summary>
    private LinkedListNode<WaiterGroup>? _firstUncovered;

    private int _writerQueueEntryCount;
    private int _nonWriterQueueEntryCount;

    /// <summary>
    /// Returns a writable reference to the counter for the group's queue entries in Redis. Writers have a separate counter, because they have a
    /// separate limit.
    /// </summary>
    private ref int GetEntryCounterRef(WaiterGroup group) => ref group.Kind.AllowsMultipleHolders ? ref _nonWriterQueueEntryCount : ref _writerQueueEntryCount;

    private bool HasRoomFor(WaiterGroup group) => GetEntryCounterRef(group) < group.Kind.MaxQueueEntries;

    /// <summary>Returns the coordinator that will be the first to find out whether the group's waiters can acquire the lock.</summary>
    private PermitCoordinator GetCoordinator(WaiterGroup group)
    {
        if (group.Coordinators.First is { } firstCoordinator)
            return firstCoordinator.Value;

        // A group without a coordinator waits behind the first group that has one.
        var node = _groups.First!;
        while (node.Value.Coordinators.Count == 0)
            node = node.Next!;
        return node.Value.Coordinators.First!.Value;
    }

    private void AddQueueEntries_NeedsGate()
    {
        while (true)
        {
            var group = AdvanceToUncoveredGroup_NeedsGate();
            if (group is null || !HasRoomFor(group))
                return;

            var coordinator = AddCoordinator_NeedsGate(group, inFront: false, out var join);
            AddStep_NeedsGate(coordinator, join);
        }
    }

    /// <summary>
    /// Adds queue entries for all local readers ahead of the next local writer, so that they can acquire the lock together with a reader that has just
    /// acquired it. The limit on queue entries doesn't apply.
    /// </summary>
    /// <param name="inFront">
    /// Whether that reader had to wait in the Redis queue. If so, the other readers have waited behind it locally, so they join at the front.
    /// </param>
    private void AddCoordinatorsForReaders_NeedsGate(bool inFront)
    {
        // Readers must not overtake a local writer that already has a queue entry.
        while (_writerQueueEntryCount == 0)
        {
            var group = AdvanceToUncoveredGroup_NeedsGate();
            if (group is null || !group.Kind.IsReader)
                return;

            var coordinator = AddCoordinator_NeedsGate(group, inFront, out var join);
            AddStep_NeedsGate(coordinator, join);
        }
    }

    /// <summary>Advances to the first group that has fewer coordinators than waiters, and returns it, or null if there's none.</summary>
    private WaiterGroup? AdvanceToUncoveredGroup_NeedsGate()
    {
        while (_firstUncovered is { Value.IsCovered: true })
            _firstUncovered = _firstUncovered.Next;
        return _firstUncovered?.Value;
    }

    /// <summary>Adds a coordinator to a group.</summary>
    /// <param name="group">The group that needs a queue entry in Redis.</param>
    /// <param name="inFront">Whether the entry joins at the front of the queue in Redis.</param>
    /// <param name="join">Receives the step with which the new coordinator joins that queue.</param>
    private PermitCoordinator AddCoordinator_NeedsGate(WaiterGroup group, bool inFront, out Step join)
    {
        var coordinator = new PermitCoordinator(this, group, stripe, keys) { LatestArrival = _latestArrival, IsFollower = inFront };
        stripe.Add_NeedsGate(coordinator);
        group.Coordinators.AddLast(coordinator.Node);
        GetEntryCounterRef(group)++;
        join = coordinator.Start_NeedsGate(inFront);
        return coordinator;
    }

    /// <summary>
    /// Withdraws the newest coordinator if the group has more coordinators than waiters. The older queue entries continue for the remaining waiters.
    /// </summary>
    private void WithdrawSurplus_NeedsGate(WaiterGroup group)
    {
        if (group.Coordinators.Count <= group.Waiters.Count)
            return;
        Withdraw_NeedsGate(group.Coordinators.Last!.Value);

        // An overdue waiter might be waiting for the withdrawn coordinator's reply, so another call must replace it.
        _needsReplacementCall = _hasOverdueWaiters;
    }

    /// <summary>Withdraws a coordinator whose waiter still needs one, so that a replacement is created.</summary>
    private void WithdrawForReplacement_NeedsGate(PermitCoordinator coordinator)
    {
        Withdraw_NeedsGate(coordinator);
        _firstUncovered = _groups.First;
    }

    private void Withdraw_NeedsGate(PermitCoordinator coordinator)
    {
        RemoveFromGroup_NeedsGate(coordinator);
        var step = coordinator.Withdraw_NeedsGate();
        AddStep_NeedsGate(coordinator, step);
    }

    private void RemoveFromGroup_NeedsGate(PermitCoordinator coordinator)
    {
        var group = coordinator.Group!;
        group.Coordinators.Remove(coordinator.Node);
        coordinator.Group = null;
        if (coordinator.IsIdle)
            _idleCount--;
        else
            GetEntryCounterRef(group)--;
    }
}
