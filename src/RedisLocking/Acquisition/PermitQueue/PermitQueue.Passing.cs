using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions that give lock entries to waiters. An entry is either newly granted by Redis or was released by a local holder. If the waiter has
/// no fencing token yet, or the entry needs a new confirmation from Redis, the entry is <em>idle</em> until a token request has fetched tokens for the
/// waiters. That request also confirms that Redis still has the entries that it lists. It checks each entry by its ID, because a failover can lose some
/// permits and keep the rest.
/// </summary>
/// <remarks>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. Each entry has a <em>coordinator</em>,
/// which makes its Redis calls. A <em>group</em> contains adjacent waiters with the same mode and lease settings. A waiter is <em>overdue</em> if it has no
/// time left and waits only for the result of a pending call. Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They
/// return any I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal sealed partial class PermitQueue
{
    /// <summary>
    /// The coordinators whose lock entries have needed a token request before they could be given to a local waiter. The oldest one sends the request, so
    /// that the reserved tokens are valid for all of them (see <see cref="PermitTokens"/>).
    /// </summary>
    private HashSet<PermitCoordinator>? _passingCoordinators;

    /// <summary>The coordinators whose IDs the pending token request includes, in addition to the coordinator that sent it.</summary>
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
        RemoveFromGroup_NeedsGate(coordinator);
        var step = GiveWithFirstToken_NeedsGate(coordinator, group, now);

        // When a reader acquires the lock, the local readers behind it request the lock too. If it had to wait, they join at the front of the Redis queue as
        // its followers. A follower doesn't admit further readers, because a continuous stream of readers would starve a writer in another process.
        if (group.Kind.IsReader && !coordinator.IsFollower)
            AddCoordinatorsForReaders_NeedsGate(inFront: hasWaited);

        var overdue = TakeOverdue_NeedsGate(replied: null);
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
        WithdrawForReplacement_NeedsGate(coordinator);
        Reconcile_NeedsGate();
    }

    /// <summary>Applies the result of a token request, and returns the waiters that complete without a lease.</summary>
    /// <param name="source">The coordinator that sent the request.</param>
    /// <param name="reply">The reply, or the default value if the request failed.</param>
    /// <param name="failure">The failure, or null if the request succeeded.</param>
    /// <param name="sentAt">The time at which the request was sent.</param>
    /// <param name="now">The current time.</param>
    public List<Waiter>? OnFetched_NeedsGate(PermitCoordinator source, ExtendReply reply, StoreFailure? failure, TimeSpan sentAt, TimeSpan now)
    {
        _tokens.OnFetched(reply.Token, reply.Count);
        ApplyConfirmation_NeedsGate(source, reply.IsHeld, reply.OthersWait, sentAt, now);
        foreach (var (other, isHeld) in _othersInRequest.Zip(reply.AreOtherIdsHeld ?? []))
            ApplyConfirmation_NeedsGate(other, isHeld, reply.OthersWait, sentAt, now);
        _othersInRequest = [];

        GiveOrWithdrawIdleEntries_NeedsGate(failure, now);
        return failure is null ? TakeOverdue_NeedsGate(replied: null) : TakeOverdueAfterFailure_NeedsGate(source, failure);
    }

    /// <summary>Gives each idle entry to a waiter after a token request, withdraws it, or leaves it idle until the next request.</summary>
    private void GiveOrWithdrawIdleEntries_NeedsGate(StoreFailure? failure, TimeSpan now)
    {
        foreach (var coordinator in _passingCoordinators!)
        {
            if (coordinator is not { IsIdle: true, Group: { } group })
                continue;

            // The reply might be stale, for example if this process was paused.
            if (failure is not null || !coordinator.HasTimeLeftAt(now))
            {
                WithdrawForReplacement_NeedsGate(coordinator);
            }
            else if (TryTakeToken_NeedsGate(coordinator, group, out var token))
            {
                RemoveFromGroup_NeedsGate(coordinator);
                var step = AssignToWaiter_NeedsGate(coordinator, group, token, now);
                AddStep_NeedsGate(coordinator, step);
            }
            else if (coordinator.HasPendingRelease)
            {
                // A release waits for at most one token request, so that it completes within two calls.
                WithdrawForReplacement_NeedsGate(coordinator);
            }
        }
    }

    private void ApplyConfirmation_NeedsGate(PermitCoordinator coordinator, bool isHeld, bool othersWait, TimeSpan sentAt, TimeSpan now)
    {
        if (isHeld)
        {
            coordinator.Confirm_NeedsGate(othersWait, _waiterCount, sentAt, now);
            return;
        }

        coordinator.StopPassing_NeedsGate();
        if (coordinator is { IsIdle: true, Group: not null })
            WithdrawForReplacement_NeedsGate(coordinator);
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
        // The token is valid only for a writer, or for a waiter that arrived before the entry was requested (see PermitTokens).
        var canUseFirstToken = false;
        if (group.NextArrival <= coordinator.LatestArrival)
            canUseFirstToken = _tokens.TryUse(coordinator.FirstToken);

        if (canUseFirstToken)
            return AssignToWaiter_NeedsGate(coordinator, group, coordinator.FirstToken, now);
        return GiveOrBecomeIdle_NeedsGate(coordinator, group, now);
    }

    private Step GiveOrBecomeIdle_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, TimeSpan now)
    {
        if (TryTakeToken_NeedsGate(coordinator, group, out var token))
            return AssignToWaiter_NeedsGate(coordinator, group, token, now);

        coordinator.BecomeIdle_NeedsGate(group);
        group.Coordinators.AddFirst(coordinator.Node);
        _passingCoordinators ??= [];
        _passingCoordinators.Add(coordinator);
        _idleCount++;
        WithdrawSurplus_NeedsGate(group);
        return Step.None;
    }

    private Step AssignToWaiter_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, long token, TimeSpan now)
    {
        var waiter = group.Waiters.First!;
        var waiterCount = group.Waiters.Count;
        Remove_NeedsGate(group, waiter);
        var step = coordinator.AssignToWaiter_NeedsGate(waiter, new FencingToken(token), waiterCount, now);

        // If another waiter follows, request the reply that the next pass needs while this lease is held.
        if (waiterCount > 1 && coordinator.NeedsReplyAt(now))
        {
            _entryNeedsReply = true;
            _passingCoordinators ??= [];
            _passingCoordinators.Add(coordinator);
        }

        return step;
    }

    private void FetchTokensIfNeeded_NeedsGate()
    {
        var isNeeded = _idleCount > 0 || (_entryNeedsReply && _waiterCount > 0);
        _entryNeedsReply = false;
        if (!isNeeded || _tokens.HasPendingRequest)
            return;

        _passingCoordinators!.RemoveWhere(static coordinator => !coordinator.CanRequestTokens);

        // The oldest entry, which has the smallest token, sends the request, so that all others can use the reserved tokens.
        var source = _passingCoordinators.MinBy(static coordinator => coordinator.FirstToken);
        if (source is null)
            return;

        var tokenCount = _tokens.BeginRequest(source.FirstToken, _latestArrival, _waiterCount, forLaterWaiters: source.IsExclusive);
        var now = source.Host.Clock.Now;
        _othersInRequest = [.. _passingCoordinators.Where(other => other != source && other.NeedsConfirmationAt(now))];
        var otherIds = Array.ConvertAll(_othersInRequest, static other => other.Id);
        var fetch = Step.FetchTokens(source.GetEntry_NeedsGate()!, tokenCount) with { OtherIds = otherIds };
        AddStep_NeedsGate(source, fetch);
    }
}
