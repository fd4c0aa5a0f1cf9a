namespace RedisLocking.Contention;

/// <summary>
/// The part of the queue that keeps places in Redis for its first waiters, up to <see cref="LockKind.MostPlaces"/>. It does so even
/// while this process holds every permit. So Redis alone decides whether there is room, and each waiter has an answer to rely on.
/// </summary>
internal sealed partial class PermitQueue
{
    /// <summary>The first group that has fewer coordinators than waiters.</summary>
    private LinkedListNode<WaiterGroup>? _uncovered;
    private int _writerPlaces;
    private int _otherPlaces;

    private ref int PlacesLike(WaiterGroup group) => ref group.Kind.HasSeveralHolders ? ref _otherPlaces : ref _writerPlaces;

    private bool HasRoomFor(WaiterGroup group) => PlacesLike(group) < group.Kind.MostPlaces;

    /// <summary>The coordinator that will learn first whether the waiters of the group can have the lock.</summary>
    private PermitCoordinator CoordinatorFor(WaiterGroup group)
    {
        for (var other = _groups.First; group.Coordinators.Count == 0; other = other.Next)
            group = other!.Value;
        return group.Coordinators.First!.Value;
    }

    private void AddPlaces_NeedsGate()
    {
        while (SkipCovered_NeedsGate() is { } group && HasRoomFor(group))
            Add_NeedsGate(AddPlace_NeedsGate(group, inFront: false, out var join), join);
    }

    /// <summary>A reader was granted the lock. All local readers before the next local writer enter with it, however many they are.</summary>
    /// <param name="inFront">Whether the reader has waited in Redis. The others have then waited with it, and keep its turn.</param>
    private void AddFollowers_NeedsGate(bool inFront)
    {
        while (_writerPlaces == 0 && SkipCovered_NeedsGate() is { Kind.IsReader: true } group)
            Add_NeedsGate(AddPlace_NeedsGate(group, inFront, out var join), join);
    }

    private WaiterGroup? SkipCovered_NeedsGate()
    {
        while (_uncovered is { Value.IsCovered: true })
            _uncovered = _uncovered.Next;
        return _uncovered?.Value;
    }

    private PermitCoordinator AddPlace_NeedsGate(WaiterGroup group, bool inFront, out Step join)
    {
        var coordinator = new PermitCoordinator(this, group, stripe, keys) { Arrivals = _arrivals, IsFollower = inFront };
        stripe.Add_NeedsGate(coordinator);
        group.Coordinators.AddLast(coordinator.Node);
        PlacesLike(group)++;
        join = coordinator.Begin_NeedsGate(inFront);
        return coordinator;
    }

    /// <summary>Gives up the youngest coordinator if the group has one too many. The older places go on for the remaining waiters.</summary>
    private void Trim_NeedsGate(WaiterGroup group)
    {
        if (group.Coordinators.Count <= group.Waiters.Count)
            return;
        Withdraw_NeedsGate(group.Coordinators.Last!.Value);
        _hasLostAnswer = _hasOverdue;
    }

    /// <summary>Gives up a coordinator whose waiter needs another one.</summary>
    private void Drop_NeedsGate(PermitCoordinator coordinator)
    {
        Withdraw_NeedsGate(coordinator);
        _uncovered = _groups.First;
    }

    private void Withdraw_NeedsGate(PermitCoordinator coordinator)
    {
        Detach_NeedsGate(coordinator);
        Add_NeedsGate(coordinator, coordinator.GiveUp_NeedsGate());
    }

    private void Detach_NeedsGate(PermitCoordinator coordinator)
    {
        var group = coordinator.Group!;
        group.Coordinators.Remove(coordinator.Node);
        coordinator.Group = null;
        if (coordinator.IsIdle)
            _idle--;
        else
            PlacesLike(group)--;
    }
}
