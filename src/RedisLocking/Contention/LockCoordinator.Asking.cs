using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// Contains the transitions for waiting in the queue in Redis. The coordinator joins the queue with one ID, and polls (<c>ask.lua</c>) when it
/// receives a handoff message. It holds the lock only after a reply confirms that. The queue entry belongs to the process: if a local waiter leaves,
/// the next one uses the entry, and the entry is removed when the last one leaves.
/// </summary>
internal partial class LockCoordinator : IWakeable
{
    /// <summary>The entry in the queue in Redis. It's allocated only while the coordinator waits, so that a held lock uses less memory.</summary>
    private QueuePlace? _place;

    /// <summary>Gets whether Redis has confirmed that the coordinator is in the queue.</summary>
    public bool IsQueued => _place is { IsQueued: true };

    public bool OnGrantMessage(in Grant grant)
    {
        Hold? held;
        lock (_stripe.Gate)
        {
            held = _hold?.Id == grant.LeaseId ? _hold : null;

            // A poll might have found the handoff before the message arrived.
            if (held is not null && grant.Token.Value <= held.Tokens.First)
                return true;
            if (held is null && !IsAsking_NeedsGate(grant.LeaseId))
                return false;
            _place?.ClaimToken = grant.Token.Value;
        }

        // A promoted replica still had the holder in its queue. Other processes might have held the lock in the meantime, which a
        // renewal wouldn't detect.
        if (held is not null)
        {
            held.Refuse();
            return true;
        }

        // The poll sets the full TTL. A holder that started with only the handoff window would lose the lock if it paused for a second.
        Do(Step.Ask(grant.LeaseId, joins: false));
        return true;
    }

    protected Step JoinQueue_NeedsGate(bool inFront = false)
    {
        _terms = Waiters.First!.Terms;
        _id = _kind.NextId(_terms.Owner);
        TakePlace_NeedsGate(inFront);
        return IsShared || inFront ? Step.Ask(_id, joins: true) : Step.JoinInBatch(_id);
    }

    private QueuePlace TakePlace_NeedsGate(bool inFront)
    {
        MoveTo_NeedsGate(Stage.Asking);
        DropPlace_NeedsGate();

        // Register the ID before it's sent, because the handoff message can arrive before the reply.
        _kind.Wake.Add(_id, this);
        _place = new QueuePlace(this, Now) { IsInFront = inFront };
        return _place;
    }

    /// <summary>Joins the queue of a lock that multiple callers can hold. The call is batched with others, and the batch preserves their order.</summary>
    private void SendJoin(string id)
    {
        lock (_stripe.Gate)
        {
            if (!IsAsking_NeedsGate(id))
                return;
            _reserved = 1;
            _openJoins++;
        }

        _kind.Store.Acquires.Send(this);
    }

    private async Task AskAsync(string id, bool joins, TimeSpan deadline)
    {
        int tokens;
        bool inFront;
        var sent = Now;
        lock (_stripe.Gate)
        {
            if (!IsAsking_NeedsGate(id))
                return;
            tokens = TokensWanted();
            inFront = _place!.IsInFront;
            _place.OnSent(sent);
            if (joins)
                _openJoins++;
        }

        AskReply reply;
        try
        {
            reply = await _kind.Store.AskAsync(Keys, id, _terms.Ttl, tokens, joins, deadline, inFront).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            HandleAskFailure(id, joins, ServerErrors.ToFailure(error), deadline);
            return;
        }

        HandleAskReply(id, joins, sent, reply);
    }

    private void HandleAskReply(string id, bool joins, TimeSpan sent, AskReply reply)
    {
        Step step;
        QueuePlace? gone = null;
        lock (_stripe.Gate)
        {
            if (joins)
                _openJoins--;
            if (_hold?.Id == id)
                return;

            if (IsAsking_NeedsGate(id))
            {
                gone = reply.Result is AskResult.Gone or AskResult.Refused ? _place : null;
                step = ApplyAskReply_NeedsGate(id, joins, sent, reply);
            }
            else
            {
                // The poll might have reached Redis after the ID was abandoned. If the ID is now in the queue or holds the lock, remove it.
                step = reply.Result is AskResult.Gone or AskResult.Refused ? Step.Nothing : Step.Leave(id);
            }
        }

        if (gone is { JoinMayBeLate: true })
            _kind.Sweep(Keys, id);
        if (gone is { HasClaim: true })
            Host.Metrics.ClaimExpired(Kind);
        if (reply.Result == AskResult.QueuedNotSubscribed)
            _kind.Wake.OnNotSubscribed();
        else if (reply.Result == AskResult.Queued)
            _kind.Wake.OnSubscribed();
        if (reply.HasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        if (joins && reply.Result is AskResult.Queued or AskResult.QueuedNotSubscribed)
            Host.Metrics.Arrived(Kind, LockResults.Remote, reply.InFront);
        Do(step);
    }

    private Step ApplyAskReply_NeedsGate(string id, bool joins, TimeSpan sent, AskReply reply)
    {
        _place!.OnAnswered(sent);
        switch (reply.Result)
        {
            case AskResult.Granted:
                var token = _kind.HasSeveralHolders ? _place.TokenInQueueOrder(reply.Number) : reply.Number;
                string? how = null;
                if (!joins)
                    how = _place.HasClaim ? LockResults.Remote : LockResults.Promoted;
                return StartHold_NeedsGate(id, sent, token, reply.Tokens, how);
            case AskResult.Queued or AskResult.QueuedNotSubscribed:
                _place.OnQueued(sent, Now, TimeSpan.FromMilliseconds(reply.Number));
                return StayQueued_NeedsGate(TimeSpan.FromMilliseconds(reply.Number));
            case AskResult.Refused:
                _holderUntil = Now + TimeSpan.FromMilliseconds(reply.Number);
                _kind.Wake.Remove(id);
                Forget_NeedsGate();
                return Step.Nothing with { Ended = Waiters.RemoveAll(static _ => true), ExpiresIn = HolderExpiresIn_NeedsGate(Now) };
            default:
                _kind.Wake.Remove(id);
                return JoinQueue_NeedsGate(inFront: _place.KeepsTurn);
        }
    }

    private Step StayQueued_NeedsGate(TimeSpan holderLeft)
    {
        _holderUntil = Now + holderLeft;
        _outage = null;
        var refused = TakeOverdue_NeedsGate(failure: null);
        return Refuse_NeedsGate(LeaveIfUnused_NeedsGate(), refused, failure: null);
    }

    private bool IsAsking_NeedsGate(string id) => _stage == Stage.Asking && _id == id;

    private void DropPlace_NeedsGate()
    {
        if (_place is not { } place)
            return;
        _place = null;
        Wheel.Cancel(place);
    }
}
