using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions for waits that time out, are canceled or fail. Except during an outage, a waiter that times out while the state of the lock is
/// unknown doesn't fail immediately. It becomes <em>overdue</em> (<see cref="Waiter.IsLastAttempt"/>), and a reply from Redis determines its outcome.
/// </summary>
/// <remarks>
/// A <em>group</em> contains adjacent waiters with the same mode and lease settings. Each of its <em>coordinators</em> makes the Redis calls for one waiter,
/// and is <em>withdrawn</em> when it's no longer needed or has failed. Methods that end in <c>_NeedsGate</c> run under an in-process lock (the
/// <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal sealed partial class PermitQueue
{
    private bool _hasOverdueWaiters;

    /// <summary>Indicates whether an overdue waiter might need another call, because a coordinator was withdrawn or its call was too late.</summary>
    private bool _needsReplacementCall;

    public void TimeOut(WaiterGroup group, Waiter waiter)
    {
        PermitCoordinator coordinator;
        Step step;
        lock (stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(group))
                return;
            coordinator = GetCoordinator(group);
            if (coordinator.MustAwaitReply_NeedsGate(waiter, out step))
            {
                _hasOverdueWaiters = true;
                waiter.IsLastAttempt = true;
            }
            else
            {
                step = coordinator.AddRejections_NeedsGate(Step.None, [waiter], coordinator.OutageFailure);
                Remove_NeedsGate(group, waiter);
                Reconcile_NeedsGate();
            }
        }

        coordinator.Execute(step);
    }

    /// <summary>Removes a waiter, or returns false if it isn't in the group. The calling code must then complete the wait.</summary>
    public bool TryRemove(WaiterGroup group, Waiter waiter)
    {
        lock (stripe.Gate)
        {
            if (!waiter.IsIn_NeedsGate(group))
                return false;
            Remove_NeedsGate(group, waiter);
            Reconcile_NeedsGate();
        }

        RunSteps();
        return true;
    }

    /// <inheritdoc cref="ILocalQueue.DescribeWait"/>
    public BlockedWait? DescribeWait(WaiterGroup group, Waiter waiter)
    {
        lock (stripe.Gate)
        {
            var isBlocked = waiter.IsIn_NeedsGate(group) && GetCoordinator(group).IsQueued;
            return isBlocked ? new BlockedWait(group.Kind.Permits, ReaderId: null, waiter.GetAcquired_NeedsGate()) : null;
        }
    }

    /// <summary>Fails all waiters because the lock table is closing.</summary>
    public void Close(StoreFailure failure)
    {
        PermitCoordinator coordinator;
        Step step;
        lock (stripe.Gate)
        {
            if (_groups.First?.Value is not { } first)
                return;
            coordinator = GetCoordinator(first);
            var rejected = TakeAll_NeedsGate();
            step = coordinator.AddRejections_NeedsGate(Step.None, rejected, failure);
        }

        coordinator.Execute(step);
    }

    /// <summary>Handles a coordinator that can't continue, and returns the waiters that receive its failure.</summary>
    /// <param name="coordinator">The coordinator.</param>
    /// <param name="failure">The failure.</param>
    /// <param name="canWaitOut">Whether waiters that have time left keep waiting.</param>
    public List<Waiter>? OnFailed_NeedsGate(PermitCoordinator coordinator, StoreFailure failure, bool canWaitOut)
    {
        WithdrawForReplacement_NeedsGate(coordinator);
        if (canWaitOut)
            return TakeOverdueAfterFailure_NeedsGate(coordinator, failure);
        return TakeAll_NeedsGate();
    }

    /// <summary>Removes and returns the overdue waiters after a failed call, except for the requests that wait out an overload.</summary>
    public List<Waiter>? TakeOverdueAfterFailure_NeedsGate(PermitCoordinator coordinator, StoreFailure failure)
    {
        List<Waiter>? rejected = null;
        if (_hasOverdueWaiters)
        {
            var isOverdue = coordinator.SelectOverdue_NeedsGate(failure);
            _hasOverdueWaiters = false;
            foreach (var group in _groups.ToArray())
                RemoveOverdue_NeedsGate(group, group.Waiters.First, isOverdue, ref rejected);
        }

        Reconcile_NeedsGate();
        return rejected;
    }

    /// <summary>Removes and returns the overdue waiters after a successful call, except for those that another pending call might still serve.</summary>
    /// <param name="replied">The coordinator whose call has just reported that its entry is still in the Redis queue, if any.</param>
    public List<Waiter>? TakeOverdue_NeedsGate(PermitCoordinator? replied)
    {
        List<Waiter>? rejected = null;
        if (_hasOverdueWaiters)
        {
            var isOverdue = replied?.SelectOverdue_NeedsGate(failure: null) ?? (static waiter => waiter.IsLastAttempt);
            AddQueueEntries_NeedsGate();
            _hasOverdueWaiters = false;
            for (var node = _groups.First; node is not null;)
            {
                var group = node.Value;
                node = node.Next;
                var firstUnserved = SkipWaitersAwaitingReply_NeedsGate(group, replied);
                RemoveOverdue_NeedsGate(group, firstUnserved, isOverdue, ref rejected);
            }
        }

        Reconcile_NeedsGate();
        return rejected;
    }

    /// <summary>
    /// Skips the waiters that an upcoming reply might still serve, and requests those replies. Returns the next waiter, or null if there's none.
    /// </summary>
    private Waiter? SkipWaitersAwaitingReply_NeedsGate(WaiterGroup group, PermitCoordinator? replied)
    {
        // Redis serves queue entries in order, so the nth waiter can still be served only if none of the first n entries is known to be waiting.
        var waiter = group.Waiters.First;
        var candidate = group.Coordinators.First;
        while (candidate is not null && candidate.Value != replied)
        {
            if (!candidate.Value.NeedsReply_NeedsGate(out var poll))
                break;

            AddStep_NeedsGate(candidate.Value, poll);
            _hasOverdueWaiters |= waiter!.IsLastAttempt;
            waiter = waiter.Next;
            candidate = candidate.Next;
        }

        return waiter;
    }

    /// <summary>Moves the group's overdue waiters, starting at <paramref name="first"/>, to <paramref name="rejected"/>, which is created on demand.</summary>
    private void RemoveOverdue_NeedsGate(WaiterGroup group, Waiter? first, Func<Waiter, bool> isOverdue, ref List<Waiter>? rejected)
    {
        var waiter = first;
        while (waiter is not null)
        {
            var next = waiter.Next;
            if (isOverdue(waiter))
            {
                Remove_NeedsGate(group, waiter);
                rejected ??= [];
                rejected.Add(waiter);
            }
            else if (waiter.IsLastAttempt)
            {
                _hasOverdueWaiters = true;
                _needsReplacementCall = true;
            }

            waiter = next;
        }
    }

    /// <summary>Ensures that a reply will arrive for the overdue waiters.</summary>
    private void EnsureReplyForOverdue_NeedsGate()
    {
        if (_needsReplacementCall && _groups.First?.Value is { } first)
        {
            var coordinator = GetCoordinator(first);
            AddStep_NeedsGate(coordinator, coordinator.EnsurePendingCall_NeedsGate());
        }

        _needsReplacementCall = false;
    }

    private List<Waiter> TakeAll_NeedsGate()
    {
        var rejected = new List<Waiter>(_waiterCount);
        while (_groups.First?.Value is { Waiters.First: { } waiter } group)
        {
            Remove_NeedsGate(group, waiter);
            rejected.Add(waiter);
        }

        Reconcile_NeedsGate();
        return rejected;
    }
}
