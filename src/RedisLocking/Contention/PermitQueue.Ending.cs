using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// The part of the queue that ends waits without a lease. A waiter whose time ends while a call is in progress is overdue
/// (<see cref="Waiter.AsksOnce"/>), and an answer decides about it.
/// </summary>
internal sealed partial class PermitQueue
{
    private bool _hasOverdue;

    /// <summary>A coordinator was given up, for whose answer an overdue waiter may be waiting.</summary>
    private bool _hasLostAnswer;

    public void TimeOut(WaiterGroup group, Waiter waiter)
    {
        PermitCoordinator coordinator;
        Step step;
        lock (stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(group))
                return;
            coordinator = CoordinatorFor(group);
            if (coordinator.Failure is null && coordinator.NeedsAnswer_NeedsGate(out step))
            {
                waiter.AsksOnce = _hasOverdue = true;
            }
            else
            {
                step = coordinator.Refuse_NeedsGate(Step.Nothing, [waiter], coordinator.Failure);
                Remove_NeedsGate(group, waiter);
                Settle_NeedsGate();
            }
        }

        coordinator.Do(step);
    }

    /// <summary>Removes a waiter, whose wait the calling code must then end. Returns false if it is not in this group.</summary>
    public bool TryRemove(WaiterGroup group, Waiter waiter)
    {
        lock (stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(group))
                return false;
            Remove_NeedsGate(group, waiter);
            Settle_NeedsGate();
        }

        RunSteps();
        return true;
    }

    /// <inheritdoc cref="ILocalQueue.Describe"/>
    public BlockedWait? Describe(WaiterGroup group, Waiter waiter)
    {
        lock (stripe.Gate)
            return waiter.IsIn_NeedsGate(group) && CoordinatorFor(group).IsQueued ? new BlockedWait(group.Kind.Permits, ReaderId: null, waiter.Taken_NeedsGate()) : null;
    }

    /// <summary>The table is closing: all waits end.</summary>
    public void Close(StoreFailure failure)
    {
        PermitCoordinator coordinator;
        Step step;
        lock (stripe.Gate)
        {
            if (_groups.First?.Value is not { } first)
                return;
            coordinator = CoordinatorFor(first);
            step = coordinator.Refuse_NeedsGate(Step.Nothing, TakeAll_NeedsGate(), failure);
        }

        coordinator.Do(step);
    }

    /// <summary>A coordinator cannot go on. Returns the waiters that get its failure.</summary>
    /// <param name="coordinator">The coordinator.</param>
    /// <param name="failure">Its failure.</param>
    /// <param name="isWaitedOut">Whether waiters with time left go on.</param>
    public List<Waiter>? OnFailed_NeedsGate(PermitCoordinator coordinator, StoreFailure failure, bool isWaitedOut)
    {
        Drop_NeedsGate(coordinator);
        return isWaitedOut ? TakeOverdue_NeedsGate(answered: null, failure) : TakeAll_NeedsGate();
    }

    /// <summary>
    /// A call has ended. Removes the overdue waiters. If Redis has answered, those stay that another call in progress may still serve.
    /// </summary>
    public List<Waiter>? TakeOverdue_NeedsGate(PermitCoordinator? answered, StoreFailure? failure)
    {
        List<Waiter>? ended = null;
        if (_hasOverdue)
        {
            if (failure is null)
                AddPlaces_NeedsGate();
            _hasOverdue = false;
            for (var node = _groups.First; node is not null;)
            {
                var group = node.Value;
                node = node.Next;
                TakeOverdue_NeedsGate(group, spared: failure is null ? group.Coordinators.First : null, answered, ref ended);
            }
        }

        Settle_NeedsGate();
        return ended;
    }

    private void TakeOverdue_NeedsGate(WaiterGroup group, LinkedListNode<PermitCoordinator>? spared, PermitCoordinator? answered, ref List<Waiter>? ended)
    {
        // Redis serves places in their order. So the n-th waiter can only be served if none of the first n places is known to wait.
        var waiter = group.Waiters.First;
        for (; spared is not null && spared.Value != answered && spared.Value.NeedsAnswer_NeedsGate(out var ask); spared = spared.Next)
        {
            Add_NeedsGate(spared.Value, ask);
            _hasOverdue |= waiter!.AsksOnce;
            waiter = waiter.Next;
        }

        while (waiter is not null)
        {
            var next = waiter.Next;
            if (waiter.AsksOnce)
            {
                Remove_NeedsGate(group, waiter);
                (ended ??= []).Add(waiter);
            }

            waiter = next;
        }
    }

    /// <summary>Makes sure that an answer will come for the overdue waiters.</summary>
    private void ReplaceLostAnswer_NeedsGate()
    {
        if (_hasLostAnswer && _groups.First?.Value is { } first && CoordinatorFor(first) is var coordinator)
            Add_NeedsGate(coordinator, coordinator.AskUnlessUnanswered_NeedsGate());
        _hasLostAnswer = false;
    }

    private List<Waiter> TakeAll_NeedsGate()
    {
        var ended = new List<Waiter>(_waiters);
        while (_groups.First?.Value is { Waiters.First: { } waiter } group)
        {
            Remove_NeedsGate(group, waiter);
            ended.Add(waiter);
        }

        Settle_NeedsGate();
        return ended;
    }
}
