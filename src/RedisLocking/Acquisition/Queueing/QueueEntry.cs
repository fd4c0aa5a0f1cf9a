using RedisLocking.Scripting;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Represents a coordinator's entry in the queue in Redis, and schedules its next poll or keep-alive. Guarded by the coordinator's gate.</summary>
/// <remarks>
/// Redis hands a released lock to the first entry in the queue and publishes a <em>handoff message</em>. The waiter must then accept the lock with a poll
/// within the <em>handoff window</em>. A keep-alive is cheaper than a poll, but can't accept the lock. The <em>base interval</em> between calls is
/// <see cref="WaitTimes.PollInterval"/>.
/// </remarks>
/// <param name="coordinator">The waiting coordinator.</param>
/// <param name="joinSent">The time at which the call that joins the queue was sent.</param>
internal sealed class QueueEntry(LockCoordinator coordinator, TimeSpan joinSent) : IScheduled
{
    private TimeSpan? _pendingCallSentAt = joinSent;
    private TimeSpan _repliedAt;

    // The latest time for the next call, as requested by PollWithin.
    private TimeSpan _pollBy;

    private TimeSpan _dueAt;
    private TimeSpan _interval;
    private bool _wasLastReplySlow;
    private WheelLinks _links;

    /// <summary>Gets whether the latest poll or keep-alive is still waiting for its reply.</summary>
    public bool HasPendingCall => _pendingCallSentAt is not null;

    /// <summary>Gets whether Redis has confirmed that the entry is in the queue.</summary>
    public bool IsQueued { get; private set; }

    /// <summary>
    /// Gets whether the call that joins the queue received no reply. That call might still arrive after all later calls, and join the queue
    /// or even acquire the lock.
    /// </summary>
    public bool JoinMayBeLate { get; private set; }

    public JoinState Join { get; set; }

    /// <summary>Gets or sets the fencing token from the handoff message, or null if no such message has arrived.</summary>
    public long? HandoffToken { get; set; }

    public bool HasHandoff => HandoffToken is not null;

    /// <summary>
    /// Gets whether the entry joins at the front of the queue, because the previous entry missed its handoff window or because it follows a reader.
    /// </summary>
    public bool IsInFront { get; init; }

    /// <summary>
    /// Gets whether a replacement joins at the front if this entry is no longer in the queue. That's fair because Redis removes entries only from the
    /// head. It isn't allowed twice in a row, because each missed handoff delays the other waiters by one handoff window.
    /// </summary>
    public bool RejoinsInFront => (IsQueued || HasHandoff) && !IsInFront;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>
    /// Returns the fencing token to use for a lock with multiple holders, given the token that a poll returned. The token from the handoff message is
    /// preferred, because it preserves the queue order among the holders. Tokens are based on the server's clock in microseconds, so a handoff token
    /// that is older than the polled one by a handoff window or more might be from a previous primary, and isn't used.
    /// </summary>
    public long GetTokenInQueueOrder(long polledToken)
    {
        if (HandoffToken is not { } handoffToken)
            return polledToken;

        var isRecent = polledToken - handoffToken < WaitTimes.GetHandoffWindow(coordinator.Host).TotalMicroseconds;
        return isRecent ? handoffToken : polledToken;
    }

    /// <summary>Returns whether the last reply is older than it would be if the entry polled at the base interval.</summary>
    public bool IsOutdatedAt(TimeSpan now) => _interval > WaitTimes.PollInterval && now - _repliedAt > WaitTimes.PollInterval;

    /// <summary>
    /// Returns whether the next call can be a keep-alive instead of a poll. The entry must be queued and must not have received a handoff. A poll is also
    /// required if handoff messages don't arrive and the network is slow, because a keep-alive that detects a handoff must be followed by a poll, and the two
    /// round trips might exceed the handoff window.
    /// </summary>
    /// <param name="maxInterval">The <see cref="IWakeChannel.MaxPollInterval"/>, which exceeds the base interval only if messages arrive.</param>
    public bool CanUseKeepAlive(TimeSpan maxInterval)
    {
        var messagesArrive = maxInterval > WaitTimes.PollInterval;
        return IsQueued && !HasHandoff && (messagesArrive || !_wasLastReplySlow);
    }

    /// <summary>Returns whether the call that was sent at <paramref name="sentAt"/> is the latest one and is still pending.</summary>
    public bool IsLatestCall(TimeSpan sentAt) => _pendingCallSentAt == sentAt;

    /// <summary>Returns whether the coordinator still waits with this entry. This method doesn't need the gate.</summary>
    public bool IsCurrent() => coordinator.IsWaitingWith(this);

    public void OnSent(TimeSpan now) => _pendingCallSentAt = now;

    /// <summary>Makes callers that time out wait for the next scheduled call, because the last reply was already old when it was read.</summary>
    public void AwaitNextReply(TimeSpan now) => _pendingCallSentAt ??= now;

    public void OnReplied(TimeSpan sentAt)
    {
        if (IsLatestCall(sentAt))
            _pendingCallSentAt = null;
    }

    /// <summary>
    /// Records that a poll found the entry in the queue, and schedules the next call within the base interval. That call is needed soon because only a
    /// keep-alive requests notifications about handoffs to other waiters.
    /// </summary>
    /// <param name="sentAt">The time at which the poll was sent.</param>
    /// <param name="now">The current time.</param>
    /// <param name="holderTtl">The remaining TTL of the first lease that blocks this entry, or zero if it's unknown.</param>
    public void OnQueued(TimeSpan sentAt, TimeSpan now, TimeSpan holderTtl)
    {
        IsQueued = true;
        _interval = WaitTimes.PollInterval;
        var delay = holderTtl > TimeSpan.Zero ? Min(_interval, holderTtl) : _interval;
        ScheduleAfterReply(sentAt, now, now + delay);
    }

    /// <summary>
    /// Records that a keep-alive found the entry still waiting, and doubles the interval up to a limit. The interval thus stays short early in a wait,
    /// so a lost handoff message delays a short wait only slightly.
    /// </summary>
    public void OnKeptAlive(TimeSpan sentAt, TimeSpan now, KeepAliveReply reply, TimeSpan maxInterval)
    {
        OnReplied(sentAt);

        // If the next handoff won't send a message to this process, the entry must check at least once per handoff window.
        var intervalLimit = reply.WillBeNotified ? maxInterval : Min(maxInterval, WaitTimes.HandoffWindow);
        _interval = Min(2 * _interval, intervalLimit);

        // The reply might be stale, for example if this process was paused.
        var observedAt = Min(now, sentAt + WaitTimes.PollInterval);

        // Round down, so that many entries are due together and can be batched.
        var next = observedAt + _interval;
        if (_interval > WaitTimes.HandoffWindow)
            next -= TimeSpan.FromTicks(next.Ticks % WaitTimes.PollInterval.Ticks);

        // Wait for at least the base interval, unless the holder's lease expires sooner.
        next = Max(next, now + WaitTimes.PollInterval);
        var holderExpiresAt = observedAt + reply.HolderTtl;
        ScheduleAfterReply(sentAt, now, Min(next, holderExpiresAt));
    }

    /// <summary>Ensures that the next call is sent within <paramref name="delay"/>, because the lock might be free by then.</summary>
    public void PollWithin(TimeSpan now, TimeSpan delay)
    {
        var isAlreadyDueSoon = _pollBy > now && _pollBy <= now + Max(delay, WaitTimes.PollInterval);
        if (isAlreadyDueSoon)
            return;
        _pollBy = now + delay;
        if (!HasPendingCall && _pollBy < _dueAt)
            Schedule(_pollBy);
    }

    /// <summary>Records the failure of the call that was to acquire the lock or join its queue.</summary>
    public void OnJoinFailed(StoreFailure failure)
    {
        JoinMayBeLate |= failure.MayHaveRun;

        // A script can add the ID before it returns a permanent error.
        Join = failure.MayHaveRun || failure.IsPermanent ? JoinState.Sent : JoinState.NotSent;
    }

    /// <summary>Schedules the next call after a failure.</summary>
    public void ScheduleRetry(TimeSpan now) => Schedule(now + WaitTimes.PollInterval);

    public void OnDue() => coordinator.OnQueueEntryDue(this);

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    private void ScheduleAfterReply(TimeSpan sentAt, TimeSpan now, TimeSpan next)
    {
        _repliedAt = now;
        _wasLastReplySlow = now - sentAt > WaitTimes.PollInterval;

        // If the time that PollWithin requested is later than the time at which this call was sent, this call doesn't satisfy that request. The message
        // that caused the request might be newer than the reply, so the next call must still be sent by that time.
        Schedule(_pollBy > sentAt ? Min(_pollBy, next) : next);
    }

    private void Schedule(TimeSpan due)
    {
        _dueAt = due;
        coordinator.Wheel.Schedule(this, due);
    }
}
