using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Acquisition;

// Detects deadlocks. A wait becomes a "long wait" when its caller holds another lock and its search timer has fired. If long waits form a cycle, one of them
// is chosen as the victim. It's aborted if the cycle still exists when it's due. Methods with the suffix _NeedsGate require the caller to hold _gate.
internal sealed partial class InMemoryLockTable
{
    private readonly Dictionary<LockWaiter, LongWait> _longWaits = [];
    private readonly RecentDeadlocks _recentDeadlocks = new();
    private long _lastWaitNumber;
    private volatile bool _hasCycles;

    /// <summary>Gets the current time on the clock that <see cref="GetLongWaits"/> uses.</summary>
    public TimeSpan Now => Time.GetElapsedTime(0);

    /// <summary>Returns the long waits, which are the only waits that are included in the search for deadlocks.</summary>
    public IReadOnlyCollection<WaitRecord> GetLongWaits()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            return DescribeLongWaits_NeedsGate().Keys;
        }
    }

    /// <summary>
    /// Starts a timer that adds the wait to the deadlock search. Returns null if the search is disabled, the wait would time out before the search, the wait
    /// is for an election, or the caller holds no lock.
    /// </summary>
    private Alarm? StartDeadlockSearchTimer(LockWaiter waiter, TimeSpan wait, OnConflict onConflict)
    {
        if (!Rules.MaySearchForDeadlock(wait) || waiter.Request.Kind == InMemoryLockKind.Election)
            return null;

        var heldLeases = FlowLeases.GetHeld(Rules);
        if (heldLeases.Length == 0)
            return null;

        var waitNumber = Interlocked.Increment(ref _lastWaitNumber);
        return StartDeadlockSearchTimer(new LongWait(waiter, heldLeases, Now, wait, onConflict, waitNumber));
    }

    private Alarm StartDeadlockSearchTimer(LongWait wait)
    {
        // If the caller might recreate a recently resolved deadlock, search immediately, and prefer this wait as the victim.
        wait.MustYield = _recentDeadlocks.MustYield(Rules, wait.Since);
        var delay = wait.MustYield ? TimeSpan.Zero : Rules.SearchAfter!.Value;
        var alarm = new Alarm(Time, Time.GetTimestamp(), delay, () => AddLongWait(wait));
        alarm.Start();
        return alarm;
    }

    // A waiter doesn't acquire more leases while it waits, so only a new wait can complete a cycle. A search is therefore needed only if a long wait is
    // queued for one of the locks that the added waiter holds.
    private void AddLongWait(LongWait added)
    {
        lock (_gate)
        {
            if (!added.Waiter.IsQueued_NeedsGate())
                return;
            _longWaits[added.Waiter] = added;
            var blocksOtherWait = added.HeldLeases.Any(lease => HasLongWait_NeedsGate(lease.Name));
            if (!blocksOtherWait)
                return;
        }

        SearchForDeadlocks();
    }

    private bool HasLongWait_NeedsGate(LockName name) => _held.TryGetValue(name, out var held) && held.Waiters.Any(_longWaits.ContainsKey);

    private void SearchForDeadlocks()
    {
        using var critical = TimeCritical.Enter();
        var now = Now;
        Dictionary<WaitRecord, LongWait> waits;
        lock (_gate)
            waits = DescribeLongWaits_NeedsGate();

        var cycles = WaitGraph.FindCycles(waits.Keys, now);
        _hasCycles = cycles.Count > 0;
        _recentDeadlocks.Add(waits.Keys, cycles, now, now);
        foreach (var cycle in cycles)
        {
            var victim = waits[cycle.Victim];
            if (!cycle.IsDue(now))
            {
                SearchAgainWhenDue(victim, cycle, now);
                continue;
            }

            var wasQueued = RemoveWaiter(victim.Waiter) is not null;
            if (wasQueued)
                victim.Waiter.Fail(cycle.ToException(now));
        }
    }

    private void SearchAgainWhenDue(LongWait victim, WaitCycle cycle, TimeSpan now)
    {
        var alarm = new Alarm(Time, startTimestamp: 0, cycle.Due, SearchForDeadlocks);
        (TimeSpan Due, Alarm Alarm)? previousSearch;
        bool isAlreadyScheduled;
        lock (_gate)
        {
            previousSearch = victim.NextSearch;
            isAlreadyScheduled = previousSearch?.Due == cycle.Due;
            if (!isAlreadyScheduled)
                victim.NextSearch = (cycle.Due, alarm);
        }

        if (isAlreadyScheduled)
        {
            alarm.Dispose();
            return;
        }

        previousSearch?.Alarm.Dispose();
        alarm.Start();

        // If the wait has completed, StopDeadlockSearch might have run before the alarm was stored.
        if (victim.Waiter.Outcome.IsCompleted)
            alarm.Dispose();

        // Log the cycle only the first time that this wait is chosen as a victim.
        if (previousSearch is null)
            cycle.Log(Rules.Logger, now);
    }

    private void StopDeadlockSearch(LockWaiter waiter)
    {
        Alarm? alarm = null;
        lock (_gate)
        {
            if (_longWaits.Remove(waiter, out var wait))
                alarm = wait.NextSearch?.Alarm;
        }

        alarm?.Dispose();
    }

    // Returns the queued long waits by their records. A caller that no longer holds a lock can't be part of a cycle, so its wait is omitted.
    private Dictionary<WaitRecord, LongWait> DescribeLongWaits_NeedsGate() => _longWaits.Values
        .Where(wait => wait.Waiter.IsQueued_NeedsGate())
        .Select(wait => (Record: Describe_NeedsGate(wait), Wait: wait))
        .Where(described => described.Record.HeldLeases.Count > 0)
        .ToDictionary();

    private WaitRecord Describe_NeedsGate(LongWait wait) => new()
    {
        Id = ("", wait.Number), // All waits are in this process, so the number alone is unique.
        Name = wait.Waiter.Name,
        Permits = _held[wait.Waiter.Name].Permits,
        IsUpgrade = wait.Waiter.LeaseToUpgrade is not null,
        HeldLeases = WaitRecord.GetHeldLocks(wait.HeldLeases, wait.Waiter.Name, wait.Waiter.LeaseToUpgrade?.LeaseId),
        Since = wait.Since,
        Confirmed = TimeSpan.MaxValue, // All waits are read under the gate, so none is outdated.
        Rule = Rules.HasQuickVictims ? VictimRule.Quick : VictimRule.Late,
        IsPreferredVictim = wait.OnConflict == OnConflict.ReturnNull || wait.MustYield,
        Due = wait.Since + WaitRecord.GetTimeUntilDue(wait.MaxWait),
        Owner = wait.Waiter.Terms.Owner,
    };

    /// <summary>Represents a wait by a caller that holds other locks. It's included in deadlock searches once its search timer has fired.</summary>
    private sealed record LongWait(LockWaiter Waiter, LockLease[] HeldLeases, TimeSpan Since, TimeSpan MaxWait, OnConflict OnConflict, long Number)
    {
        /// <inheritdoc cref="RecentDeadlocks.MustYield"/>
        public bool MustYield { get; set; }

        /// <summary>
        /// Gets or sets the next search, which is scheduled when the wait is chosen as the victim of a cycle. The gate guards this
        /// property.
        /// </summary>
        public (TimeSpan Due, Alarm Alarm)? NextSearch { get; set; }
    }
}
