using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>Represents a coordinator's entry in the queue in Redis, and schedules its next poll or keep-alive. Guarded by the coordinator's gate.</summary>
/// <param name="coordinator">The waiting coordinator.</param>
/// <param name="joinSent">The time at which the call that joins the queue was sent.</param>
internal sealed class QueuePlace(LockCoordinator coordinator, TimeSpan joinSent) : IScheduled
{
    private TimeSpan? _askSent = joinSent;
    private TimeSpan _answeredAt;
    private TimeSpan _askAgainAt;
    private TimeSpan _dueAt;
    private TimeSpan _pause;
    private bool _isSlow;
    private WheelLinks _links;

    /// <summary>Gets whether the latest poll or keep-alive is still waiting for its reply.</summary>
    public bool IsUnanswered => _askSent is not null;

    /// <summary>Gets whether Redis has confirmed that the entry is in the queue.</summary>
    public bool IsQueued { get; private set; }

    /// <summary>
    /// Gets or sets whether the call that joins the queue received no reply. That call might still arrive after all later calls, and join the queue
    /// or even acquire the lock.
    /// </summary>
    public bool JoinMayBeLate { get; set; }

    /// <summary>Gets or sets the fencing token from the handoff message, or null if no such message has arrived.</summary>
    public long? ClaimToken { get; set; }

    public bool HasClaim => ClaimToken is not null;

    /// <summary>
    /// Gets whether the entry joins at the front of the queue, because the previous entry missed its handoff window or because it follows a reader.
    /// </summary>
    public bool IsInFront { get; init; }

    /// <summary>
    /// Gets whether a replacement joins at the front if this entry is no longer in the queue. That's fair because Redis removes entries only from the
    /// head. It isn't allowed twice in a row, because each missed handoff delays the other waiters by one handoff window.
    /// </summary>
    public bool KeepsTurn => (IsQueued || HasClaim) && !IsInFront;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>
    /// Returns the fencing token to use for a lock with multiple holders, given the token that a poll returned. The token from the handoff message is
    /// preferred, because it preserves the queue order among the holders. Tokens follow the clock, so a token that is older by a handoff window or
    /// more might be from a previous primary and isn't used.
    /// </summary>
    public long TokenInQueueOrder(long ofAsk) =>
        ClaimToken is { } first && ofAsk - first < WaitTimes.Claim.TotalMicroseconds ? first : ofAsk;

    /// <summary>Returns whether the last reply is older than it would be if the entry polled at the base interval.</summary>
    public bool IsOutdatedAt(TimeSpan now) => _pause > WaitTimes.AskEvery && now - _answeredAt > WaitTimes.AskEvery;

    /// <summary>
    /// Returns whether a keep-alive is sufficient. If messages don't arrive and the network is slow, a poll that follows a
    /// keep-alive would miss the handoff window.
    /// </summary>
    public bool MayStay(TimeSpan longestPause) => IsQueued && !HasClaim && (longestPause > WaitTimes.AskEvery || !_isSlow);

    /// <summary>Returns whether the call that was sent at <paramref name="sent"/> is the latest one and is still pending.</summary>
    public bool Awaits(TimeSpan sent) => _askSent == sent;

    public void OnSent(TimeSpan now) => _askSent = now;

    public void OnAnswered(TimeSpan sent)
    {
        if (Awaits(sent))
            _askSent = null;
    }

    /// <summary>Records that a poll found the entry in the queue. A poll doesn't request alerts, so the first keep-alive follows soon.</summary>
    /// <param name="sent">The time at which the poll was sent.</param>
    /// <param name="now">The current time.</param>
    /// <param name="holderLeft">The remaining TTL of the first lease that blocks this entry, or zero if it's unknown.</param>
    public void OnQueued(TimeSpan sent, TimeSpan now, TimeSpan holderLeft)
    {
        IsQueued = true;
        _pause = WaitTimes.AskEvery;
        var delay = holderLeft > TimeSpan.Zero ? Min(_pause, holderLeft) : _pause;
        ScheduleAfterAnswer(sent, now, now + delay);
    }

    /// <summary>
    /// Records that a keep-alive found the entry still waiting. The interval doubles each time, so a lost message adds little to a short wait.
    /// </summary>
    public void OnStayed(TimeSpan sent, TimeSpan now, StayReply reply, TimeSpan longestPause)
    {
        OnAnswered(sent);

        // Without an alert, the entry must check at least once per handoff window.
        _pause = Min(2 * _pause, reply.WillBeTold ? longestPause : Min(longestPause, WaitTimes.Claim));

        // The reply might be stale, for example if this process was paused.
        var seen = Min(now, sent + WaitTimes.AskEvery);

        // Round down, so that many entries are due together and can be batched.
        var next = seen + _pause;
        if (_pause > WaitTimes.Claim)
            next -= TimeSpan.FromTicks(next.Ticks % WaitTimes.AskEvery.Ticks);
        ScheduleAfterAnswer(sent, now, Min(Max(next, now + WaitTimes.AskEvery), seen + reply.HolderLeft));
    }

    /// <summary>Ensures that the next call is sent within <paramref name="pause"/>, because the lock might be free by then.</summary>
    public void AskWithin(TimeSpan now, TimeSpan pause)
    {
        if (_askAgainAt > now && _askAgainAt <= now + Max(pause, WaitTimes.AskEvery))
            return;
        _askAgainAt = now + pause;
        if (!IsUnanswered && _askAgainAt < _dueAt)
            Schedule(_askAgainAt);
    }

    /// <summary>Schedules the next call after a failure.</summary>
    public void AskLater(TimeSpan now) => Schedule(now + WaitTimes.AskEvery);

    public void OnDue() => coordinator.AskAgain(this);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void ScheduleAfterAnswer(TimeSpan sent, TimeSpan now, TimeSpan next)
    {
        _answeredAt = now;
        _isSlow = now - sent > WaitTimes.AskEvery;

        // A message that arrived after the call was sent might be newer than the reply.
        Schedule(_askAgainAt > sent ? Min(_askAgainAt, next) : next);
    }

    private void Schedule(TimeSpan due)
    {
        _dueAt = due;
        coordinator.Wheel.Schedule(this, due);
    }
}
