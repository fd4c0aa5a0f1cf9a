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
    private QueueEntry? _queueEntry;

    /// <summary>Gets whether Redis has confirmed that the coordinator is in the queue.</summary>
    public bool IsQueued => _queueEntry is { IsQueued: true };

    public bool OnHandoffMessage(in HandoffMessage handoff)
    {
        LockEntry? heldEntry;
        lock (_stripe.Gate)
        {
            heldEntry = _entry?.Id == handoff.LeaseId ? _entry : null;

            // A poll might have found the handoff before the message arrived.
            if (heldEntry is not null && handoff.Token.Value <= heldEntry.Tokens.First)
                return true;
            if (heldEntry is null && !IsWaitingWithId_NeedsGate(handoff.LeaseId))
                return false;
            _queueEntry?.HandoffToken = handoff.Token.Value;
        }

        // A promoted replica still had the holder in its queue. Other processes might have held the lock in the meantime, which a
        // renewal wouldn't detect.
        if (heldEntry is not null)
        {
            heldEntry.OnMissingInRedis();
            return true;
        }

        // The poll sets the full TTL. A holder that started with only the handoff window would lose the lock if it paused for a second.
        Execute(Step.Poll(handoff.LeaseId, joins: false));
        return true;
    }

    protected Step JoinQueue_NeedsGate(bool inFront = false)
    {
        _terms = Waiters.First!.Terms;
        _id = _kind.NextId(_terms.Owner);
        CreateQueueEntry_NeedsGate(inFront);
        return IsShared || inFront ? Step.Poll(_id, joins: true) : Step.JoinInBatch(_id);
    }

    private QueueEntry CreateQueueEntry_NeedsGate(bool inFront)
    {
        MoveTo_NeedsGate(Stage.Waiting);
        DropQueueEntry_NeedsGate();

        // Register the ID before it's sent, because the handoff message can arrive before the reply.
        _kind.Wake.Add(_id, this);
        _queueEntry = new QueueEntry(this, Now) { IsInFront = inFront };
        return _queueEntry;
    }

    /// <summary>Joins the queue of a lock that multiple callers can hold. The call is batched with others, and the batch preserves their order.</summary>
    private void SendJoin(string id)
    {
        lock (_stripe.Gate)
        {
            if (!IsWaitingWithId_NeedsGate(id))
                return;
            _reservedTokens = 1;
            _pendingJoins++;
        }

        _kind.Store.Acquires.Send(this);
    }

    private async Task PollAsync(string id, bool joins, TimeSpan deadline)
    {
        int tokens;
        bool inFront;
        var sent = Now;
        lock (_stripe.Gate)
        {
            if (!IsWaitingWithId_NeedsGate(id))
                return;
            tokens = EstimateTokenCount();
            inFront = _queueEntry!.IsInFront;
            _queueEntry.OnSent(sent);
            if (joins)
                _pendingJoins++;
        }

        AcquireReply reply;
        try
        {
            reply = await _kind.Store.PollAsync(Keys, id, _terms.Ttl, tokens, joins, deadline, inFront).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            HandlePollFailure(id, joins, ServerErrors.ToFailure(error), deadline);
            return;
        }

        HandlePollReply(id, joins, sent, reply);
    }

    private void HandlePollReply(string id, bool joins, TimeSpan sent, AcquireReply reply)
    {
        Step step;
        QueueEntry? removed = null;
        lock (_stripe.Gate)
        {
            if (joins)
                _pendingJoins--;
            if (_entry?.Id == id)
                return;

            var isAbsentFromRedis = reply.Status is AcquireStatus.NotInQueue or AcquireStatus.Rejected;
            if (IsWaitingWithId_NeedsGate(id))
            {
                removed = isAbsentFromRedis ? _queueEntry : null;
                step = ApplyPollReply_NeedsGate(id, joins, sent, reply);
            }
            else
            {
                // The poll might have reached Redis after the ID was abandoned. If the ID is now in the queue or holds the lock, remove it.
                step = isAbsentFromRedis ? Step.None : Step.Leave(id);
            }
        }

        if (removed is { JoinMayBeLate: true })
            _kind.Sweep(Keys, id);
        if (removed is { HasHandoff: true })
            Host.Metrics.RecordExpiredHandoff(Kind);
        if (reply.Status == AcquireStatus.QueuedNotSubscribed)
            _kind.Wake.OnNotSubscribed();
        else if (reply.Status == AcquireStatus.Queued)
            _kind.Wake.OnSubscribed();
        if (reply.HasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        var hasJoinedQueue = joins && reply.Status is AcquireStatus.Queued or AcquireStatus.QueuedNotSubscribed;
        if (hasJoinedQueue)
            Host.Metrics.RecordQueueLength(Kind, LockResults.Remote, reply.WaitersAhead);
        Execute(step);
    }

    private Step ApplyPollReply_NeedsGate(string id, bool joins, TimeSpan sent, AcquireReply reply)
    {
        _queueEntry!.OnReplied(sent);
        switch (reply.Status)
        {
            case AcquireStatus.Granted:
                var token = _kind.AllowsMultipleHolders ? _queueEntry.GetTokenInQueueOrder(reply.Number) : reply.Number;
                string? handoffKind = null;
                if (!joins)
                    handoffKind = _queueEntry.HasHandoff ? LockResults.Remote : LockResults.Promoted;
                return CreateEntry_NeedsGate(id, sent, token, reply.TokenCount, handoffKind);
            case AcquireStatus.Queued or AcquireStatus.QueuedNotSubscribed:
                _queueEntry.OnQueued(sent, Now, TimeSpan.FromMilliseconds(reply.Number));
                return ContinueWaiting_NeedsGate(TimeSpan.FromMilliseconds(reply.Number));
            case AcquireStatus.Rejected:
                _holderExpiresAt = Now + TimeSpan.FromMilliseconds(reply.Number);
                _kind.Wake.Remove(id);
                Retire_NeedsGate();
                var rejected = Waiters.RemoveAll(static _ => true);
                return Step.None with { RejectedWaiters = rejected, ExpiresIn = GetHolderTtl_NeedsGate(Now) };
            default:
                // The ID is no longer in the queue, so join again with a new ID.
                _kind.Wake.Remove(id);
                return JoinQueue_NeedsGate(inFront: _queueEntry.RejoinsInFront);
        }
    }

    private Step ContinueWaiting_NeedsGate(TimeSpan holderTtl)
    {
        _holderExpiresAt = Now + holderTtl;
        _outage = null;
        var rejected = TakeOverdue_NeedsGate(failure: null);
        var step = LeaveIfUnused_NeedsGate();
        return Reject_NeedsGate(step, rejected, failure: null);
    }

    private bool IsWaitingWithId_NeedsGate(string id) => _stage == Stage.Waiting && _id == id;

    private void DropQueueEntry_NeedsGate()
    {
        if (_queueEntry is not { } queueEntry)
            return;
        _queueEntry = null;
        Wheel.Cancel(queueEntry);
    }
}
