using RedisLocking.Availability;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions for waiting in the queue in Redis. The coordinator joins the queue with one ID, and polls (<c>ask.lua</c>) when it
/// receives a handoff message. It holds the lock only after a reply confirms that. The queue entry belongs to the process: if a local waiter leaves,
/// the next one uses the entry, and the entry is removed when the last one leaves.
/// </summary>
/// <remarks>
/// In a <em>handoff</em>, Redis reserves a released lock for the next ID in the queue, and publishes a message to that ID's process. A waiter is
/// <em>overdue</em> if it has no time left and waits only for the result of a pending call. Methods that end in <c>_NeedsGate</c> run under an in-process
/// lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal partial class LockCoordinator : IWakeable
{
    /// <summary>The entry in the queue in Redis. It's allocated only while the coordinator waits, so that a held lock uses less memory.</summary>
    private QueueEntry? _queueEntry;

    /// <summary>Gets whether Redis has confirmed that the coordinator is in the queue.</summary>
    public bool IsQueued => _queueEntry is { IsQueued: true };

    /// <summary>Returns whether the coordinator still waits with the specified queue entry. An entry that was dropped is never used again.</summary>
    public bool IsWaitingWith(QueueEntry queueEntry) => Volatile.Read(ref _queueEntry) == queueEntry;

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

        // A newer handoff to an ID that already holds the lock means that a promoted replica still had that ID in its queue. Other processes might
        // have held the lock in the meantime, which a renewal wouldn't detect, so treat the entry as lost.
        if (heldEntry is not null)
        {
            heldEntry.OnMissingInRedis();
            return true;
        }

        // A handoff reserves the lock only for the short handoff window, so poll to set the full TTL before a caller receives the lease. Otherwise,
        // the caller would lose the lock if it paused for a second.
        Execute(Step.Poll(handoff.LeaseId, joinsQueue: false));
        return true;
    }

    /// <summary>Joins the queue in Redis with a new lease ID and the first waiter's lease settings.</summary>
    /// <param name="inFront">Whether to join at the front of the queue (see <see cref="QueueEntry.IsInFront"/>).</param>
    protected Step JoinQueue_NeedsGate(bool inFront = false)
    {
        CreateQueueEntryWithNewId_NeedsGate(inFront);

        // The deadline of a batch can't be extended.
        var joinsAlone = IsShared || inFront || HasMissedDeadline;
        return joinsAlone ? Step.Poll(_id, joinsQueue: true) : Step.JoinInBatch(_id);
    }

    private QueueEntry CreateQueueEntryWithNewId_NeedsGate(bool inFront)
    {
        _terms = Waiters.First!.Terms;
        _id = _kind.CreateLeaseId(_terms.Owner);
        return CreateQueueEntry_NeedsGate(inFront);
    }

    private QueueEntry CreateQueueEntry_NeedsGate(bool inFront)
    {
        MoveTo_NeedsGate(Stage.Waiting);
        DropQueueEntry_NeedsGate();

        // Register the ID before it's sent, because the handoff message can arrive before the reply.
        _kind.WakeChannel.Add(_id, this);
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
            _reservedTokenCount = 1;
            _pendingJoinCount++;
        }

        _kind.Store.Acquires.Send(this);
    }

    private async Task PollAsync(string id, bool joinsQueue, TimeSpan deadline)
    {
        PollRequest request;
        var sentAt = Now;
        lock (_stripe.Gate)
        {
            if (!IsWaitingWithId_NeedsGate(id))
                return;

            // A handoff must be accepted within its window, so that poll doesn't wait behind the other retries.
            var isRetry = OutageFailure is not null && !_queueEntry!.HasHandoff;
            request = new PollRequest(Keys, id, _terms.Ttl, EstimateTokenCount(), joinsQueue, deadline)
            {
                IsInFront = _queueEntry!.IsInFront,
                Priority = isRetry ? CallPriority.WaiterRetry : CallPriority.Normal,
                IsNeeded = _queueEntry.IsCurrent,
                Extender = this,
            };
            _queueEntry.OnSent(sentAt);
            if (joinsQueue)
                _pendingJoinCount++;
        }

        CallResult<AcquireReply> result;
        try
        {
            result = await _kind.Store.PollAsync(request).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            result = new(ServerErrors.ToFailure(error));
        }

        if (result.Failure is { } failure)
            HandlePollFailure(id, joinsQueue, failure, deadline);
        else
            HandlePollReply(id, joinsQueue, sentAt, result.GetReply());
    }

    private void HandlePollReply(string id, bool joinsQueue, TimeSpan sentAt, AcquireReply reply)
    {
        Step step;
        QueueEntry? lostQueueEntry = null;
        lock (_stripe.Gate)
        {
            if (joinsQueue)
                _pendingJoinCount--;

            // Another call has already acquired the lock with this ID, so this reply is outdated.
            if (_entry?.Id == id)
                return;

            var isAbsentFromRedis = reply.Status is AcquireStatus.NotInQueue or AcquireStatus.Rejected;
            if (IsWaitingWithId_NeedsGate(id))
            {
                lostQueueEntry = isAbsentFromRedis ? _queueEntry : null;
                step = ApplyPollReply_NeedsGate(id, joinsQueue, sentAt, reply);
            }
            else
            {
                // The poll might have reached Redis after the ID was abandoned. If the ID is now in the queue or holds the lock, remove it.
                step = isAbsentFromRedis ? Step.None : Step.Leave(id);
            }
        }

        // A delayed join can still add the ID, which the coordinator no longer uses.
        if (lostQueueEntry is { JoinMayBeLate: true })
            _kind.RemoveIdWithRetries(Keys, id);
        if (lostQueueEntry is { HasHandoff: true })
            Host.Metrics.RecordExpiredHandoff(Kind);
        ReportPollReply(reply, joinsQueue);
        Execute(step);
    }

    /// <summary>Reports what a reply reveals about the subscription, the number of permits and the length of the queue.</summary>
    private void ReportPollReply(AcquireReply reply, bool joinsQueue)
    {
        if (reply.Status == AcquireStatus.QueuedNotSubscribed)
            _kind.WakeChannel.OnNotSubscribed();
        else if (reply.Status == AcquireStatus.Queued)
            _kind.WakeChannel.OnSubscribed();
        if (reply.HasOtherPermitCount)
            _kind.OnPermitCountMismatch(Name);
        var hasJoinedQueue = joinsQueue && reply.Status is AcquireStatus.Queued or AcquireStatus.QueuedNotSubscribed;
        if (hasJoinedQueue)
            Host.Metrics.RecordQueueLength(Kind, LockResults.Remote, reply.WaitersAhead);
    }

    private Step ApplyPollReply_NeedsGate(string id, bool joinsQueue, TimeSpan sentAt, AcquireReply reply)
    {
        _queueEntry!.OnReplied(sentAt);
        _queueEntry.Join = JoinState.Sent;

        // A handoff also proves that the ID was queued, and its message can overtake the reply to the join.
        var wasQueued = _queueEntry.HasHandoff || reply.Status is AcquireStatus.Queued or AcquireStatus.QueuedNotSubscribed;
        if (wasQueued)
            Host.OnQueued?.Invoke(Name);

        switch (reply.Status)
        {
            case AcquireStatus.Granted:
                var token = _kind.AllowsMultipleHolders ? _queueEntry.GetTokenInQueueOrder(reply.FirstToken) : reply.FirstToken;

                // If the call that joins the queue acquires the lock, the lock was free, so there was no handoff.
                string? handoffKind = null;
                if (!joinsQueue)
                    handoffKind = _queueEntry.HasHandoff ? LockResults.Remote : LockResults.Promoted;
                return HandleGrant_NeedsGate(id, sentAt, token, reply.TokenCount, handoffKind);
            case AcquireStatus.Queued or AcquireStatus.QueuedNotSubscribed:
                _queueEntry.OnQueued(sentAt, Now, reply.HolderTtl);
                RecordIfLate_NeedsGate(sentAt);
                return ContinueWaiting_NeedsGate(reply.HolderTtl);
            case AcquireStatus.Rejected:
                _holderExpiresAt = Now + reply.HolderTtl;
                _kind.WakeChannel.Remove(id);
                Retire_NeedsGate();
                var rejected = Waiters.RemoveAll(static _ => true);
                return Step.None with { RejectedWaiters = rejected, ExpiresIn = GetHolderTtl_NeedsGate(Now) };
            default:
                // The ID is no longer in the queue, so join again with a new ID.
                _kind.WakeChannel.Remove(id);
                return JoinQueue_NeedsGate(inFront: _queueEntry.RejoinsInFront);
        }
    }

    /// <summary>Rejects the overdue waiters after a reply found the ID still in the queue, and leaves the queue if no waiter remains.</summary>
    private Step ContinueWaiting_NeedsGate(TimeSpan holderTtl)
    {
        _holderExpiresAt = Now + holderTtl;
        if (HasMissedDeadline)
            _queueEntry!.AwaitNextReply(Now);
        var rejected = TakeOverdue_NeedsGate(failure: null);
        _outage = null;
        var step = LeaveIfNoWaiters_NeedsGate();
        return AddRejections_NeedsGate(step, rejected, failure: null);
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
