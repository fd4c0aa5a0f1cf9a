using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Waiting;

namespace RedisLocking.Deadlocks;

/// <summary>Represents a waiter in this process that participates in deadlock detection. Only the <see cref="DeadlockDetector"/> accesses it.</summary>
/// <remarks>
/// The <em>victim</em> of a deadlock cycle is the wait that is aborted to break it. An <em>async flow</em> is the async call chain that the waiter belongs
/// to.
/// </remarks>
/// <param name="waiter">The waiter.</param>
/// <param name="held">The leases of the waiter's async flow.</param>
/// <param name="id">See <see cref="WaitRecord.Id"/>.</param>
internal sealed class LongWait(Waiter waiter, LockLease[] held, (string Provider, long Number) id)
{
    private ILocalQueue? _queue;
    private TimeSpan _since;
    private TimeSpan? _due;
    private bool _isDeadlockRecorded;

    public bool IsCompleted => waiter.IsCompleted;

    /// <summary>
    /// Gets a value indicating whether the waiter holds any leases. It's false if the async flow has only leases from other providers, or if
    /// it's waiting for the first of multiple locks.
    /// </summary>
    public bool HasLeases => held.Length > 0 || waiter.Queue.DescribeWait(waiter) is { Acquired.Length: > 0 };

    /// <summary>Creates the record for the report. Returns null if the waiter holds no locks or isn't known to be blocked by another holder.</summary>
    /// <param name="clock">A reading of the Redis clock.</param>
    /// <param name="now">A time before this call, on the provider's clock.</param>
    public WaitRecord? CreateRecord(ClockReading clock, TimeSpan now)
    {
        var queue = waiter.Queue;
        if (queue.DescribeWait(waiter) is not { } blocked)
            return null;

        // A waiter for multiple locks starts a new wait with each acquisition. The times of a wait never change afterward, because two processes
        // could otherwise each choose their own wait as the victim.
        if (queue != _queue)
        {
            _queue = queue;
            _isDeadlockRecorded = false;
            var lastAcquiredAt = blocked.Acquired is [.., var lastAcquired] ? lastAcquired.GrantedAt : TimeSpan.MinValue;
            var startedAt = lastAcquiredAt > waiter.StartedAt ? lastAcquiredAt : waiter.StartedAt;
            _since = clock.ToLatestServerTime(startedAt);
            var timeUntilDue = WaitRecord.GetTimeUntilDue(waiter.Wait);
            _due = timeUntilDue is null ? null : clock.ToEarliestServerTime(waiter.StartedAt + timeUntilDue.Value);
        }

        var heldLocks = WaitRecord.GetHeldLocks([.. held, .. blocked.Acquired], queue.Name, blocked.ReaderId);
        if (heldLocks.Length == 0)
            return null;

        return new WaitRecord
        {
            Id = id,
            Name = queue.Name,
            Permits = blocked.Permits,
            IsUpgrade = blocked.ReaderId is not null,
            HeldLeases = heldLocks,
            Since = _since,
            Confirmed = clock.ToEarliestServerTime(now),
            Rule = queue.Rules.HasQuickVictims ? VictimRule.Quick : VictimRule.Late,
            IsPreferredVictim = waiter.OnConflict == OnConflict.ReturnNull || waiter.IsPreferredVictim,
            Due = _due,
            Owner = waiter.Terms.Owner,
        };
    }

    /// <summary>
    /// Marks the wait that <see cref="CreateRecord"/> last described as the victim of a deadlock cycle. If the time to break the cycle has been reached, the
    /// wait is aborted immediately. Otherwise, it fails with a deadlock exception when it would have timed out, unless a later search aborts it sooner or
    /// clears the mark.
    /// </summary>
    /// <param name="cycle">The cycle.</param>
    /// <param name="now">The current time on the Redis clock.</param>
    public void MarkAsVictim(WaitCycle cycle, TimeSpan now)
    {
        var queue = _queue!;
        void Abort() => queue.Abort(waiter, cycle.ToException(now));

        waiter.BeforeTimeout = Abort;
        if (!_isDeadlockRecorded)
        {
            _isDeadlockRecorded = true;
            queue.RecordDeadlock();
            if (!cycle.IsDue(now))
                cycle.Log(queue.Rules.Logger, now);
        }

        if (cycle.IsDue(now))
            Abort();
    }

    /// <summary>Lets the wait time out normally, because it's no longer known to be a victim.</summary>
    public void ClearVictim() => waiter.BeforeTimeout = null;
}
