using RedisLocking.Leases;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// The place of a coordinator in the queue in Redis. It knows when to ask again, and until when the lock is claimed after a
/// message. Guarded by the gate of the coordinator.
/// </summary>
/// <param name="coordinator">The coordinator that waits.</param>
/// <param name="joinSent">When the ask was sent that joins the queue. A grant proves that it has run, so it counts as queued.</param>
internal sealed class QueuePlace(LockCoordinator coordinator, TimeSpan joinSent) : IScheduled
{
    private TimeSpan _queuedAt = joinSent;
    private TimeSpan? _askSent = joinSent;
    private TimeSpan _askAgainAt;
    private WheelLinks _links;

    /// <summary>Whether the latest ask has no answer yet.</summary>
    public bool IsUnanswered => _askSent is not null;

    /// <summary>Whether Redis has answered that the place is in the queue.</summary>
    public bool IsQueued { get; private set; }

    /// <summary>The ask that joins the queue got no answer. It may still arrive after all later calls, and join the queue or even get the lock.</summary>
    public bool JoinMayBeLate { get; set; }

    ref WheelLinks IScheduled.Links => ref _links;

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
        _queuedAt = sent > _queuedAt ? sent : _queuedAt;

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

    /// <summary>Until when a grant by message is valid without another ask. The claim began at the grant, which came after the latest ask that was queued.</summary>
    public TimeSpan EndOf(in Grant grant) => LeaseClock.Deadline(_queuedAt, grant.Claim);

    public void OnDue() => coordinator.AskAgain(this);
}
