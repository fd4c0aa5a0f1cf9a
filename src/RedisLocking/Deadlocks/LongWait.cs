using RedisLocking.Leases;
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

        // A waiter for several locks begins a new wait with each grant. The age of a wait never changes afterwards,
        // because two processes could otherwise each take its own wait for the youngest.
        if (queue != _queue)
            (_queue, _since) = (queue, clock.Latest(blocked.Taken is [.., var last] ? last.GrantedAt : waiter.Began));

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
            Owner = waiter.Terms.Owner,
        };
    }

    /// <summary>Ends the wait that was described last. Does nothing if it has ended in another way.</summary>
    public void Abort(LockDeadlockException deadlock) => _queue!.Abort(waiter, deadlock);
}
