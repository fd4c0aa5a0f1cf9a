using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The place of a coordinator in the queue in Redis. It knows when to ask again. Guarded by the gate of the coordinator.</summary>
/// <param name="coordinator">The coordinator that waits.</param>
/// <param name="joinSent">When the ask was sent that joins the queue.</param>
internal sealed class QueuePlace(LockCoordinator coordinator, TimeSpan joinSent) : IScheduled
{
    private TimeSpan? _askSent = joinSent;
    private TimeSpan _askAgainAt;
    private WheelLinks _links;

    /// <summary>Whether the latest ask has no answer yet.</summary>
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

    public void OnSent(TimeSpan now) => _askSent = now;

    public void OnAnswered(TimeSpan sent)
    {
        if (_askSent == sent)
            _askSent = null;
    }

    /// <summary>The ask that was sent at <paramref name="sent"/> found the place in the queue. Schedules the next one.</summary>
    public void OnQueued(TimeSpan sent, TimeSpan now)
    {
        IsQueued = true;

        // A message that arrived after the ask was sent may be newer than the answer.
        var next = now + WaitTimes.AskEvery;
        coordinator.Wheel.Schedule(this, _askAgainAt > sent && _askAgainAt < next ? _askAgainAt : next);
    }

    /// <summary>Asks again after the pause, because the lock may be free.</summary>
    public void AskSoon(TimeSpan now, TimeSpan pause)
    {
        if (_askAgainAt > now)
            return;
        _askAgainAt = now + pause;
        if (!IsUnanswered)
            coordinator.Wheel.Schedule(this, _askAgainAt);
    }

    /// <summary>Schedules the next ask after one that has failed.</summary>
    public void AskLater(TimeSpan now) => coordinator.Wheel.Schedule(this, now + WaitTimes.AskEvery);

    public void OnDue() => coordinator.AskAgain(this);
}
