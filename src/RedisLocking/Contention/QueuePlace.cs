using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The place of a coordinator in the queue in Redis. It knows when to ask again. Guarded by the gate of the coordinator.</summary>
/// <param name="coordinator">The coordinator that waits.</param>
/// <param name="joinSent">When the ask was sent that joins the queue.</param>
internal sealed class QueuePlace(LockCoordinator coordinator, TimeSpan joinSent) : IScheduled
{
    private TimeSpan? _askSent = joinSent;
    private TimeSpan _answeredAt;
    private TimeSpan _askAgainAt;
    private TimeSpan _dueAt;
    private TimeSpan _pause;
    private bool _isSlow;
    private WheelLinks _links;

    /// <summary>Whether the latest ask or stay has no answer yet.</summary>
    public bool IsUnanswered => _askSent is not null;

    /// <summary>Whether Redis has answered that the place is in the queue.</summary>
    public bool IsQueued { get; private set; }

    /// <summary>The ask that joins the queue got no answer. It may still arrive after all later calls, and join the queue or even get the lock.</summary>
    public bool JoinMayBeLate { get; set; }

    /// <summary>The token with which the lock was handed to this place, if a message has said so.</summary>
    public long? ClaimToken { get; set; }

    public bool HasClaim => ClaimToken is not null;

    /// <summary>Whether the place joins the queue in front, because the previous one missed its turn.</summary>
    public bool IsInFront { get; init; }

    /// <summary>
    /// Whether the next place joins in front if this one is gone. Redis removes places only from the head. Not twice in a row, because
    /// each missed turn costs the other waiters a claim.
    /// </summary>
    public bool KeepsTurn => (IsQueued || HasClaim) && !IsInFront;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>
    /// The token for a lock with several holders, after an ask has returned this one. The token of the hand-off keeps the order of the
    /// queue among them. Tokens follow the clock, so one that is more than a claim older may be that of a former primary.
    /// </summary>
    public long TokenInQueueOrder(long ofAsk) => ClaimToken is { } first && ofAsk - first < WaitTimes.Claim.TotalMicroseconds ? first : ofAsk;

    /// <summary>Whether the last answer is older than it would be without quiet pauses.</summary>
    public bool IsOutdatedAt(TimeSpan now) => _pause > WaitTimes.AskEvery && now - _answeredAt > WaitTimes.AskEvery;

    /// <summary>Whether a stay is enough. Without messages and on a slow network, the ask after a stay would miss the claim.</summary>
    public bool MayStay(TimeSpan longestPause) => IsQueued && !HasClaim && (longestPause > WaitTimes.AskEvery || !_isSlow);

    /// <summary>Whether the call that was sent at this time is the latest.</summary>
    public bool Awaits(TimeSpan sent) => _askSent == sent;

    public void OnSent(TimeSpan now) => _askSent = now;

    public void OnAnswered(TimeSpan sent)
    {
        if (Awaits(sent))
            _askSent = null;
    }

    /// <summary>An ask has found the place in the queue. It does not request alerts, so the first stay follows soon.</summary>
    /// <param name="sent">When the ask was sent.</param>
    /// <param name="now">The time.</param>
    /// <param name="holderLeft">The remaining TTL of the first lease that must end. Zero if it is unknown.</param>
    public void OnQueued(TimeSpan sent, TimeSpan now, TimeSpan holderLeft)
    {
        IsQueued = true;
        _pause = WaitTimes.AskEvery;
        ScheduleAfterAnswer(sent, now, now + (holderLeft > TimeSpan.Zero ? Min(_pause, holderLeft) : _pause));
    }

    /// <summary>A stay has found that the place waits on. The pauses double, so a lost message costs a short wait little.</summary>
    public void OnStayed(TimeSpan sent, TimeSpan now, StayReply reply, TimeSpan longestPause)
    {
        OnAnswered(sent);

        // Without an alert, the place must see each claim before it ends.
        _pause = Min(2 * _pause, reply.WillBeTold ? longestPause : Min(longestPause, WaitTimes.Claim));

        // The answer may be old, for example after a pause of this process.
        var seen = Min(now, sent + WaitTimes.AskEvery);

        // Rounded down, so that many places are due together and share a call.
        var next = seen + _pause;
        if (_pause > WaitTimes.Claim)
            next -= TimeSpan.FromTicks(next.Ticks % WaitTimes.AskEvery.Ticks);
        ScheduleAfterAnswer(sent, now, Min(Max(next, now + WaitTimes.AskEvery), seen + reply.HolderLeft));
    }

    /// <summary>Asks again after the pause at the latest, because the lock may be free by then.</summary>
    public void AskWithin(TimeSpan now, TimeSpan pause)
    {
        if (_askAgainAt > now && _askAgainAt <= now + Max(pause, WaitTimes.AskEvery))
            return;
        _askAgainAt = now + pause;
        if (!IsUnanswered && _askAgainAt < _dueAt)
            Schedule(_askAgainAt);
    }

    /// <summary>Schedules the next ask after one that has failed.</summary>
    public void AskLater(TimeSpan now) => Schedule(now + WaitTimes.AskEvery);

    public void OnDue() => coordinator.AskAgain(this);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void ScheduleAfterAnswer(TimeSpan sent, TimeSpan now, TimeSpan next)
    {
        (_answeredAt, _isSlow) = (now, now - sent > WaitTimes.AskEvery);

        // A message that arrived after the call was sent may be newer than the answer.
        Schedule(_askAgainAt > sent ? Min(_askAgainAt, next) : next);
    }

    private void Schedule(TimeSpan due) => coordinator.Wheel.Schedule(this, _dueAt = due);
}
