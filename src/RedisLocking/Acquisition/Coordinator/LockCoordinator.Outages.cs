using RedisLocking.Availability;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions for failed calls. Callers that have time left keep waiting, and the coordinator keeps polling with its ID. Unlike an
/// acquire call, a poll can be retried, and its reply indicates whether the ID holds the lock, is in the queue, or neither.
/// </summary>
/// <remarks>
/// A <em>join</em> call adds the lease ID to the Redis queue, and a <em>leave</em> call removes it. A join that received no reply <em>may be late</em>: it
/// might still reach Redis after later calls. A waiter is <em>overdue</em> if it has no time left and waits only for the result of a pending call. Methods
/// that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which runs after the gate is
/// released.
/// </remarks>
internal partial class LockCoordinator
{
    /// <summary>The current outage, which lasts from a failed call until Redis reports the state of the lock.</summary>
    private Outage? _outage;

    /// <summary>Gets the failure to report to a caller that times out during the current Redis outage, or null if there's none.</summary>
    public StoreFailure? OutageFailure => _outage?.Failure;

    private TimeSpan OutageDuration => _outage is { } outage ? Now - outage.Since : TimeSpan.Zero;

    /// <summary>Handles a failed poll, join or keep-alive. If the ID no longer waits, removes any queue entry that the call might have added.</summary>
    /// <param name="id">The lease ID that the call sent.</param>
    /// <param name="joinsQueue">Whether the call was to add the ID to the queue.</param>
    /// <param name="failure">The failure.</param>
    /// <param name="deadline">The deadline of the call, which also applies to an immediate retry.</param>
    public void HandlePollFailure(string id, bool joinsQueue, StoreFailure failure, TimeSpan deadline)
    {
        Step step;
        lock (_stripe.Gate)
        {
            if (joinsQueue)
                _pendingJoinCount--;

            // Another call has already acquired the lock with this ID, so the failure doesn't matter.
            if (_entry?.Id == id)
                return;

            var joinMayBeLate = joinsQueue && failure.MayHaveRun;

            // A join that fails with a permanent error might still have added its queue entry, as happens during RestartHoldOff. Redis might have run
            // the leave call before that join, so the ID must be removed again.
            var wasJoinRejected = joinsQueue && failure.IsPermanent;
            if (IsWaitingWithId_NeedsGate(id))
                step = RetryPoll_NeedsGate(failure, joinsQueue, deadline);
            else if (joinMayBeLate)
                step = Step.LeaveWithRetries(id);
            else if (wasJoinRejected)
                step = Step.Leave(id);
            else
                step = Step.None;
        }

        Execute(step);
    }

    /// <summary>Retries immediately after the first lost reply if there's enough time, and otherwise handles the failure as an outage.</summary>
    private Step RetryPoll_NeedsGate(StoreFailure failure, bool joinsQueue, TimeSpan deadline)
    {
        if (joinsQueue)
            _queueEntry!.OnJoinFailed(failure);

        var isFirstLostReply = _outage is null && failure is { MayHaveRun: true, IsPermanent: false };
        var canRetryImmediately = isFirstLostReply && Now < deadline - GatedCall.MinAttemptTime;
        if (!canRetryImmediately)
            return HandleOutage_NeedsGate(failure);

        // Retry immediately, so that a single dropped connection doesn't fail any caller.
        _outage = new Outage(Now, Failure: null);
        return Step.Poll(_id, joinsQueue: false, deadline);
    }

    /// <summary>Joins the queue after a call that didn't run. The retry has a new ID, because some servers of a quorum might have run that call.</summary>
    private Step RetryJoin_NeedsGate()
    {
        _kind.WakeChannel.Remove(_id);
        var queueEntry = CreateQueueEntryWithNewId_NeedsGate(_queueEntry!.IsInFront);
        queueEntry.Join = JoinState.Retrying;
        return Step.Poll(_id, joinsQueue: true);
    }

    /// <summary>
    /// Handles an attempt whose reply was lost, after Redis has reported that its ID doesn't hold the lock. Retries once, so that a single dropped
    /// connection doesn't fail any caller. The retry has a new ID, because the lost call might still arrive, and its ID must then be removed.
    /// </summary>
    private Step RetryAttempt_NeedsGate(StoreFailure failure)
    {
        var canRetry = _outage is null && Waiters.Count > 0 && LostReplyRetry.CanRetry(failure, Host.Clock, Deadline);
        if (!canRetry)
            return FailAttempt_NeedsGate(failure);

        var lostId = _id;
        _id = _kind.CreateLeaseId(_terms.Owner);
        _reservedTokenCount = 1;
        _outage = new Outage(Now, Failure: null);
        return Step.RetryAttempt(lostId);
    }

    /// <summary>Handles an attempt that failed or whose result can't be used. If the call might have run, the ID might hold the lock.</summary>
    private Step FailAttempt_NeedsGate(StoreFailure failure)
    {
        // The attempt was dropped because its callers had left, but another caller has joined since then.
        if (failure.BacklogEffect == BacklogEffect.Dropped && Waiters.Count > 0)
            return Step.Attempt();

        _entry = null;
        if (HasWaiterForOutage_NeedsGate(failure))
        {
            var queueEntry = CreateQueueEntry_NeedsGate(inFront: false);
            queueEntry.OnJoinFailed(failure);
            return HandleOutage_NeedsGate(failure);
        }

        Retire_NeedsGate();
        var cleanup = failure.MayHaveRun ? Step.LeaveWithRetries(_id) : Step.None;
        return FailWaiters_NeedsGate(failure, cleanup);
    }

    /// <summary>Fails an attempt whose lease has expired before it could be given to a caller.</summary>
    private Step FailLateGrant_NeedsGate()
    {
        var reason = $"the reply took longer than the TTL of {InitialTtl.TotalMilliseconds:0} ms";
        return FailAttempt_NeedsGate(new StoreFailure(reason, mayHaveRun: true, innerException: null) { MayBeLocal = true });
    }

    /// <summary>
    /// Fails the waiters that have no time left and schedules another poll. If callers can't wait for Redis to recover, leaves the queue and fails all
    /// of them instead.
    /// </summary>
    private Step HandleOutage_NeedsGate(StoreFailure failure)
    {
        if (!CanWaitOut_NeedsGate(failure))
        {
            var leaveStep = LeaveQueue_NeedsGate();
            return FailWaiters_NeedsGate(failure, leaveStep);
        }

        var isFirstFailure = OutageFailure is null;
        _outage = new Outage(_outage?.Since ?? Now, failure) { IsOverload = IsOverload_NeedsGate(failure) };
        _queueEntry!.ScheduleRetry(Now);
        var failed = TakeOverdue_NeedsGate(failure);
        var step = LeaveIfNoWaiters_NeedsGate();
        return step with { RejectedWaiters = failed, Failure = failure, StartsOutage = isFirstFailure && Waiters.Count > 0 };
    }

    /// <summary>Returns whether any caller keeps waiting after <paramref name="failure"/>.</summary>
    private bool HasWaiterForOutage_NeedsGate(StoreFailure failure)
    {
        var isOverdue = SelectOverdue_NeedsGate(failure);
        return CanWaitOut_NeedsGate(failure) && Waiters.Any(waiter => !isOverdue(waiter));
    }

    /// <summary>Returns whether callers that have time left keep waiting after <paramref name="failure"/>.</summary>
    protected bool CanWaitOut_NeedsGate(StoreFailure failure) => _kind.CanWaitOut(failure, OutageDuration);

    /// <summary>Represents a period in which the coordinator's calls fail.</summary>
    /// <param name="Since">
    /// The time at which the first call failed. The send time isn't used, because this process might have been paused since then.
    /// </param>
    /// <param name="Failure">The failure to report to a caller that times out. Null while the first call is being retried or extended.</param>
    private sealed record Outage(TimeSpan Since, StoreFailure? Failure)
    {
        /// <summary>Gets a value indicating whether an overload of this process explained the failure when it occurred.</summary>
        public bool IsOverload { get; init; }

        /// <summary>Gets or sets the first deadline that a call has outlasted since the last failure, or null if none has.</summary>
        public TimeSpan? MissedDeadline { get; set; }
    }
}
