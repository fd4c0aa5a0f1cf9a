using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// The part of the queue that gives holds to waiters: those that Redis has granted, and those that a local holder has released.
/// A hold for whose waiter there is no token yet is idle, until one call has fetched tokens for all waiters. The same call confirms
/// the holds whose IDs it includes, and no others, because a failover can lose some permits and keep the rest.
/// </summary>
internal sealed partial class PermitQueue
{
    /// <summary>The coordinators that have needed an answer in their turn. The oldest of them fetches the tokens, so that all can use them.</summary>
    private HashSet<PermitCoordinator>? _passing;

    /// <summary>The coordinators whose IDs the pending request for tokens includes, in addition to the ID of its source.</summary>
    private PermitCoordinator[] _othersInRequest = [];

    private PermitTokens _tokens;
    private int _idle;

    /// <summary>Whether a hold that is in use will need an answer before it can pass on.</summary>
    private bool _needsAnswer;

    /// <summary>Whether a request for tokens is in flight.</summary>
    public bool AreTokensExpected => _tokens.AreExpected;

    /// <summary>Redis has granted the lock to a place.</summary>
    public Step OnGranted_NeedsGate(PermitCoordinator coordinator, bool hasWaited, TimeSpan now)
    {
        var group = coordinator.Group!;
        Detach_NeedsGate(coordinator);
        var step = group.NextArrival <= coordinator.Arrivals && _tokens.TryUse(coordinator.FirstToken)
            ? Give_NeedsGate(coordinator, group, coordinator.FirstToken, now)
            : GiveOrKeep_NeedsGate(coordinator, group, now);

        // Followers bring no followers, because a stream of readers would then starve the writer of another process.
        if (group.Kind.IsReader && !coordinator.IsFollower)
            AddFollowers_NeedsGate(inFront: hasWaited);
        return step with { Ended = TakeOverdue_NeedsGate(answered: null, failure: null) };
    }

    /// <summary>Takes a released hold for the first waiters. Returns false if it must go back to Redis.</summary>
    public bool TryPass_NeedsGate(PermitCoordinator coordinator, LockKind kind, LeaseTerms terms, TimeSpan now, out Step step)
    {
        step = Step.Nothing;
        if (_groups.First?.Value is not { NeedsHold: true } group || !group.IsFor(kind, terms))
            return false;
        coordinator.PassIn_NeedsGate(this, now);
        step = GiveOrKeep_NeedsGate(coordinator, group, now);
        Settle_NeedsGate();
        return true;
    }

    /// <summary>An idle hold was lost.</summary>
    public void OnLost_NeedsGate(PermitCoordinator coordinator)
    {
        Drop_NeedsGate(coordinator);
        Settle_NeedsGate();
    }

    /// <summary>The call for tokens has ended. Returns the waiters that end without a lease.</summary>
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

            // The answer may be old, for example after a pause of this process.
            if (failure is not null || !coordinator.HasTimeLeftAt(now))
            {
                Drop_NeedsGate(coordinator);
            }
            else if (coordinator.IsConfirmed && _tokens.TryTake(coordinator.FirstToken, group.NextArrival, out var token))
            {
                Detach_NeedsGate(coordinator);
                Add_NeedsGate(coordinator, Give_NeedsGate(coordinator, group, token, now));
            }
            else if (coordinator.HasOpenRelease)
            {
                // A release waits for at most one request for tokens, so that it completes within two calls.
                Drop_NeedsGate(coordinator);
            }
        }

        return TakeOverdue_NeedsGate(answered: null, failure);
    }

    private void ApplyConfirmation_NeedsGate(PermitCoordinator coordinator, bool isHeld, bool othersWait, TimeSpan sent, TimeSpan now)
    {
        if (isHeld)
        {
            coordinator.Confirm_NeedsGate(othersWait, _waiters, sent, now);
            return;
        }

        coordinator.StopPassing_NeedsGate();
        if (coordinator is { IsIdle: true, Group: not null })
            Drop_NeedsGate(coordinator);
    }

    private Step GiveOrKeep_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, TimeSpan now)
    {
        if (coordinator.IsConfirmed && _tokens.TryTake(coordinator.FirstToken, group.NextArrival, out var token))
            return Give_NeedsGate(coordinator, group, token, now);

        coordinator.BecomeIdle_NeedsGate(group);
        group.Coordinators.AddFirst(coordinator.Node);
        (_passing ??= []).Add(coordinator);
        _idle++;
        Trim_NeedsGate(group);
        return Step.Nothing;
    }

    private Step Give_NeedsGate(PermitCoordinator coordinator, WaiterGroup group, long token, TimeSpan now)
    {
        var (waiter, waiters) = (group.Waiters.First!, group.Waiters.Count);
        Remove_NeedsGate(group, waiter);
        var step = coordinator.Give_NeedsGate(waiter, new FencingToken(token), waiters, now);
        if (waiters > 1 && coordinator.NeedsAnswerAt(now))
        {
            _needsAnswer = true;
            (_passing ??= []).Add(coordinator);
        }

        return step;
    }

    private void FetchIfNeeded_NeedsGate()
    {
        var isNeeded = _idle > 0 || (_needsAnswer && _waiters > 0);
        _needsAnswer = false;
        if (!isNeeded || _tokens.AreExpected)
            return;
        _passing!.RemoveWhere(static coordinator => !coordinator.MayFetch);
        if (_passing.MinBy(static coordinator => coordinator.FirstToken) is not { } source)
            return;
        var wanted = _tokens.Expect(source.FirstToken, _arrivals, _waiters, source.IsExclusive);
        var now = source.Host.Clock.Now;
        _othersInRequest = [.. _passing.Where(other => other != source && other.NeedsConfirmationAt(now))];
        var otherIds = Array.ConvertAll(_othersInRequest, static other => other.Id);
        Add_NeedsGate(source, Step.FetchTokens(source.Hold_NeedsGate()!, wanted) with { OtherIds = otherIds });
    }
}
