using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions that give lock entries to waiters, both entries that Redis has granted and entries that a local holder has released. If
/// there's no fencing token for the waiter yet, the entry is idle until a single call has fetched tokens for all waiters. That call confirms only the
/// entries whose IDs it includes, because a failover can lose some permits and keep the rest.
/// </summary>
internal sealed partial class PermitQueue
{
    /// <summary>
    /// The coordinators that needed a reply during their turn. The oldest one fetches the tokens, so that all of them can use those tokens.
    /// </summary>
    private HashSet<PermitCoordinator>? _passing;

    /// <summary>The coordinators whose IDs the pending token request includes, in addition to the ID of its source.</summary>
    private PermitCoordinator[] _othersInRequest = [];

    private PermitTokens _tokens;
    private int _idleCount;

    /// <summary>Indicates whether an entry that is in use needs a reply from Redis before it can pass to another waiter.</summary>
    private bool _entryNeedsReply;

    /// <summary>Gets whether a token request is in flight.</summary>
    public bool HasPendingTokenRequest => _tokens.HasPendingRequest;

    /// <summary>Called when Redis has granted the lock to one of the queue entries.</summary>
    public Step OnGranted_NeedsGate(PermitCoordinator coordinator, bool hasWaited, TimeSpan now)
    {
        var group = coordinator.Group!;
        Detach_NeedsGate(coordinator);
        var step = GiveWithFirstToken_NeedsGate(coordinator, group, now);

        // A follower doesn't admit more followers, because a continuous stream of readers would starve a writer in another process.
        if (group.Kind.IsReader && !coordinator.IsFollower)
            AddFollowers_NeedsGate(inFront: hasWaited);

        var overdue = TakeOverdue_NeedsGate(replied: null, failure: null);
        return step with { RejectedWaiters = overdue };
    }

    /// <summary>Passes a released entry to the first group of waiters. Returns false if it must be released in Redis instead.</summary>
    public bool TryPass_NeedsGate(PermitCoordinator coordinator, LockKind kind, LeaseTerms terms, TimeSpan now, out Step step)
    {
        step = Step.None;
        if (_groups.First?.Value is not { NeedsEntry: true } group || !group.IsFor(kind, terms))
            return false;
        coordinator.BeginPass_NeedsGate(this, now);
        step = GiveOrBecomeIdle_NeedsGate(coordinator, group, now);
        Reconcile_NeedsGate();
        return true;
    }

    /// <summary>Called when an idle entry is lost.</summary>
    public void OnLost_NeedsGate(PermitCoordinator coordinator)
    {
        Drop_NeedsGate(coordinator);
        Reconcile_NeedsGate();
    }

    /// <summary>Applies the result of a token request, and returns the waiters that complete without a lease.</summary>
    public List<Waiter>? OnFetched_NeedsGate(PermitCoordinator source, ExtendReply reply, StoreFailure? failure, TimeSpan sent, TimeSpan now)
    {
        _tokens.OnFetched(reply.Token, reply.Count);
        ApplyConfirmation_NeedsGate(source, reply.IsHeld, reply.OthersWait, sent, now);
        foreach (var (other, isHeld) in _othersInRequest.Zip(reply.AreOtherIdsHeld ?? []))
            ApplyConfirmation_NeedsGate(other, isHeld, reply.OthersWait, sent, now);
        _othersInRequest = [];

        foreach (var coordinator in _passing!)
        {
            if (coordinator is not { IsIdle: true, Group: { } group })
                continue;

            // The reply might be stale, for example if this process was paused.
            if (failure is not null || !coordinator.HasTimeLeftAt(now))
            {
                Drop_NeedsGate(coordinator);
            }
            else if (TryTakeToken_NeedsGate(coordinator, group, out var token))
            {
                Detach_NeedsGate(coordinator);
                var step = Give_NeedsGate(coordinator, group, token, now);
                AddStep_NeedsGate(coordinator, step);
            }
            else if (coordinator.HasPendingRelease)
            {
                // A release waits for at most one token request, so that it completes within two calls.
                Drop_NeedsGate(coordinator);
            }
        }

        return TakeOverdue_NeedsGate(replied: null, failure);
    }

    private void ApplyConfirmation_NeedsGate(PermitCoordinator coordinator, bool isHeld, bool othersWait, TimeSpan sent, TimeSpan now)
    {
        if (isHeld)
        {
            coordinator.Confirm_NeedsGate(othersWait, _waiterCount, sent, now);
            return;
        }

        coordinator.StopPassing_NeedsGate();
        if (coordinator is { IsIdle: true, Group: not null })
            Drop_NeedsGate(coordinator);
    }

    /// <summary>Takes a reserved fencing token for the group's first waiter, if the entry is confirmed and a valid token is available.</summary>
    private bool TryTakeToken_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, out long token)
    {
        token = 0;
        if (!coordinator.IsConfirmed)
            return false;
        return _tokens.TryTake(coordinator.FirstToken, group.NextArrival, out token);
    }

    /// <summary>Gives a new entry to the group's first waiter with the fencing token of its acquisition, or with a reserved one if that's invalid.</summary>
    private Step GiveWithFirstToken_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, TimeSpan now)
    {
        var canUseFirstToken = false;
        if (group.NextArrival <= coordinator.LatestArrival)
            canUseFirstToken = _tokens.TryUse(coordinator.FirstToken);

        if (canUseFirstToken)
            return Give_NeedsGate(coordinator, group, coordinator.FirstToken, now);
        return GiveOrBecomeIdle_NeedsGate(coordinator, group, now);
    }

    private Step GiveOrBecomeIdle_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, TimeSpan now)
    {
        if (TryTakeToken_NeedsGate(coordinator, group, out var token))
            return Give_NeedsGate(coordinator, group, token, now);

        coordinator.BecomeIdle_NeedsGate(group);
        group.Coordinators.AddFirst(coordinator.Node);
        _passing ??= [];
        _passing.Add(coordinator);
        _idleCount++;
        Trim_NeedsGate(group);
        return Step.None;
    }

    private Step Give_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, long token, TimeSpan now)
    {
        var waiter = group.Waiters.First!;
        var waiters = group.Waiters.Count;
        Remove_NeedsGate(group, waiter);
        var step = coordinator.Give_NeedsGate(waiter, new FencingToken(token), waiters, now);
        if (waiters > 1 && coordinator.NeedsReplyAt(now))
        {
            _entryNeedsReply = true;
            _passing ??= [];
            _passing.Add(coordinator);
        }

        return step;
    }

    private void FetchIfNeeded_NeedsGate()
    {
        var isNeeded = _idleCount > 0 || (_entryNeedsReply && _waiterCount > 0);
        _entryNeedsReply = false;
        if (!isNeeded || _tokens.HasPendingRequest)
            return;

        _passing!.RemoveWhere(static coordinator => !coordinator.CanRequestTokens);
        if (_passing.MinBy(static coordinator => coordinator.FirstToken) is not { } source)
            return;

        var wanted = _tokens.BeginRequest(source.FirstToken, _arrivals, _waiterCount, source.IsExclusive);
        var now = source.Host.Clock.Now;
        _othersInRequest = [.. _passing.Where(other => other != source && other.NeedsConfirmationAt(now))];
        var otherIds = Array.ConvertAll(_othersInRequest, static other => other.Id);
        AddStep_NeedsGate(source, Step.FetchTokens(source.GetEntry_NeedsGate()!, wanted) with { OtherIds = otherIds });
    }
}
