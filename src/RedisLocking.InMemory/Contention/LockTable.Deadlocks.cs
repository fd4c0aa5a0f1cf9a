using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    private readonly Dictionary<LockWaiter, LongWait> _longWaits = [];
    private readonly RecentDeadlocks _recentDeadlocks = new();
    private long _lastWaitNumber;
    private volatile bool _hasCycles;

    /// <summary>Gets the current time on the clock that <see cref="GetLongWaits"/> uses.</summary>
    public TimeSpan Now => Time.GetElapsedTime(0);

    /// <summary>Returns the waits that take part in the search for deadlocks.</summary>
    public IReadOnlyCollection<WaitRecord> GetLongWaits()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            return DescribeLongWaits_NeedsGate().Keys;
        }
    }

    /// <summary>Starts the deadlock search timer. Returns null if the wait can't be part of a deadlock, or times out before the search.</summary>
    private Alarm? StartSearchTimer(LockWaiter waiter, TimeSpan wait, OnConflict onConflict)
    {
        if (!Rules.MaySearchForDeadlock(wait) || waiter.Request.Kind == LockKind.Election)
            return null;

        var held = FlowLeases.GetHeld(Rules);
        if (held.Length == 0)
            return null;

        var number = Interlocked.Increment(ref _lastWaitNumber);
        return StartSearchTimer(new LongWait(waiter, held, Now, wait, onConflict, number));
    }

    private Alarm StartSearchTimer(LongWait wait)
    {
        wait.MustYield = _recentDeadlocks.MustYield(Rules, wait.Since);
        var delay = wait.MustYield ? TimeSpan.Zero : Rules.SearchAfter!.Value;
        var alarm = new Alarm(Time, Time.GetTimestamp(), delay, () => AddLongWait(wait));
        alarm.Start();
        return alarm;
    }

    // A waiter doesn't acquire more leases while it waits, so only a new wait can complete a cycle.
    private void AddLongWait(LongWait added)
    {
        lock (_gate)
        {
            if (!added.Waiter.IsQueued_NeedsGate())
                return;
            _longWaits[added.Waiter] = added;
            var blocksOtherWait = added.Held.Any(lease => HasLongWait_NeedsGate(lease.Name));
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
        Alarm? unused = alarm;
        lock (_gate)
        {
            if (victim.NextSearch?.Due != cycle.Due)
            {
                unused = victim.NextSearch?.Alarm;
                victim.NextSearch = (cycle.Due, alarm);
            }
        }

        unused?.Dispose();
        if (unused == alarm)
            return;

        alarm.Start();
        if (victim.Waiter.Outcome.IsCompleted) // StopSearch may have missed the alarm.
            alarm.Dispose();
        if (unused is null)
            cycle.Log(Rules.Logger, now);
    }

    private void StopSearch(LockWaiter waiter)
    {
        Alarm? alarm = null;
        lock (_gate)
        {
            if (_longWaits.Remove(waiter, out var wait))
                alarm = wait.NextSearch?.Alarm;
        }

        alarm?.Dispose();
    }

    private Dictionary<WaitRecord, LongWait> DescribeLongWaits_NeedsGate() =>
        _longWaits.Values.Where(wait => wait.Waiter.IsQueued_NeedsGate())
            .Select(wait => (Record: Describe_NeedsGate(wait), wait))
            .Where(described => described.Record.Holds.Count > 0)
            .ToDictionary();

    private WaitRecord Describe_NeedsGate(LongWait wait) => new()
    {
        Id = ("", wait.Number),
        Name = wait.Waiter.Name,
        Permits = _held[wait.Waiter.Name].Permits,
        IsUpgrade = wait.Waiter.LeaseToUpgrade is not null,
        Holds = WaitRecord.GetHeldLocks(wait.Held, wait.Waiter.Name, wait.Waiter.LeaseToUpgrade?.LeaseId),
        Since = wait.Since,
        Confirmed = TimeSpan.MaxValue, // All waits are read under the gate, so none is outdated.
        Rule = Rules.HasQuickVictims ? VictimRule.Quick : VictimRule.Late,
        IsPreferredVictim = wait.OnConflict == OnConflict.ReturnNull || wait.MustYield,
        Due = wait.Since + WaitRecord.GetTimeUntilDue(wait.Limit),
        Owner = wait.Waiter.Terms.Owner,
    };

    private sealed record LongWait(LockWaiter Waiter, LockLease[] Held, TimeSpan Since, TimeSpan Limit, OnConflict OnConflict, long Number)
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
