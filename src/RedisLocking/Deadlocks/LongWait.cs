using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Waiting;

namespace RedisLocking.Deadlocks;

/// <summary>A waiter of this process that takes part in the search for deadlocks. Only the search uses it.</summary>
/// <param name="waiter">The waiter.</param>
/// <param name="held">The leases of its flow.</param>
/// <param name="id">See <see cref="WaitRecord.Id"/>.</param>
internal sealed class LongWait(Waiter waiter, LockLease[] held, (string Provider, long Number) id)
{
    private ILocalQueue? _queue;
    private TimeSpan _since;
    private TimeSpan? _due;
    private bool _isCounted;

    public bool HasEnded => waiter.HasEnded;

    /// <summary>False if the flow has only leases of other providers, or waits for the first of several locks.</summary>
    public bool HasLeases => held.Length > 0 || waiter.Queue.Describe(waiter) is { Taken.Length: > 0 };

    /// <summary>Returns null if the waiter holds nothing, or is not known to wait for another holder.</summary>
    /// <param name="clock">Redis' clock.</param>
    /// <param name="now">A time before this call, on the provider's clock.</param>
    public WaitRecord? Describe(ClockReading clock, TimeSpan now)
    {
        var queue = waiter.Queue;
        if (queue.Describe(waiter) is not { } blocked)
            return null;

        // A waiter for several locks begins a new wait with each grant. The times of a wait never change afterwards,
        // because two processes could otherwise each take its own wait for the victim.
        if (queue != _queue)
        {
            (_queue, _isCounted) = (queue, false);
            _since = clock.Latest(blocked.Taken is [.., var last] ? last.GrantedAt : waiter.Began);
            _due = WaitRecord.DueAfter(waiter.Wait) is { } after ? clock.Earliest(waiter.Began + after) : null;
        }

        var holds = WaitRecord.StillHeld([.. held, .. blocked.Taken], queue.Name, blocked.ReaderId);
        return holds.Length == 0 ? null : new WaitRecord
        {
            Id = id,
            Name = queue.Name,
            Permits = blocked.Permits,
            IsUpgrade = blocked.ReaderId is not null,
            Holds = holds,
            Since = _since,
            Confirmed = clock.Earliest(now),
            Rule = queue.Rules.HasQuickVictims ? VictimRule.Quick : VictimRule.Late,
            IsTry = waiter.OnConflict == OnConflict.ReturnNull || waiter.GivesWay,
            Due = _due,
            Owner = waiter.Terms.Owner,
        };
    }

    /// <summary>Makes the wait that was described last the victim of a cycle, and ends it if the cycle is due.</summary>
    /// <param name="cycle">The cycle.</param>
    /// <param name="now">The time on Redis' clock.</param>
    public void Choose(WaitCycle cycle, TimeSpan now)
    {
        var queue = _queue!;
        void Abort() => queue.Abort(waiter, cycle.ToException(now));

        waiter.BeforeTimeout = Abort;
        if (!_isCounted)
        {
            _isCounted = true;
            queue.CountCycle();
            if (!cycle.IsDue(now))
                cycle.Log(queue.Rules.Logger, now);
        }

        if (cycle.IsDue(now))
            Abort();
    }

    /// <summary>Lets the wait time out like any other, because it is not known to be a victim now.</summary>
    public void Spare() => waiter.BeforeTimeout = null;
}
