using RedisLocking.Deadlocks;
using RedisLocking.Flows;
using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    private readonly Dictionary<LockWaiter, LongWait> _longWaits = [];
    private long _lastWaitNumber;

    /// <summary>The clock of <see cref="GetLongWaits"/>.</summary>
    public TimeSpan Now => Time.GetElapsedTime(0);

    /// <summary>The waits that take part in the search for deadlocks.</summary>
    public IReadOnlyCollection<WaitRecord> GetLongWaits()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            return DescribeLongWaits_NeedsGate().Keys;
        }
    }

    /// <summary>Starts the timer for the search. Returns null if the wait cannot be part of a deadlock, or ends before the search.</summary>
    private Alarm? StartSearchTimer(LockWaiter waiter, TimeSpan wait) =>
        Rules.Searches(wait) && waiter.Request.Kind != LockKind.Election && FlowLeases.Of(Rules) is [_, ..] held
            ? StartSearchTimer(new LongWait(waiter, held, Now, Interlocked.Increment(ref _lastWaitNumber)))
            : null;

    private Alarm StartSearchTimer(LongWait wait)
    {
        var alarm = new Alarm(Time, Time.GetTimestamp(), Rules.SearchAfter!.Value, () => Search(wait));
        alarm.Start();
        return alarm;
    }

    // A waiter gets no further leases, so only a new wait can complete a deadlock, and one search for each wait is enough.
    private void Search(LongWait added)
    {
        Dictionary<WaitRecord, LongWait> waits;
        lock (_gate)
        {
            if (!added.Waiter.IsQueued_NeedsGate())
                return;
            _longWaits[added.Waiter] = added;
            if (!added.Held.Any(lease => _held.GetValueOrDefault(lease.Name)?.Waiters.Any(_longWaits.ContainsKey) == true))
                return;
            waits = DescribeLongWaits_NeedsGate();
        }

        foreach (var cycle in WaitGraph.FindCycles(waits.Keys))
        {
            var victim = waits[cycle[0]].Waiter;
            if (Leave(victim) is not null)
                victim.Refuse(WaitGraph.ToException(cycle, Now));
        }
    }

    private void EndSearch(LockWaiter waiter)
    {
        lock (_gate)
            _longWaits.Remove(waiter);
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
        IsUpgrade = wait.Waiter.Upgrades is not null,
        Holds = WaitRecord.StillHeld(wait.Held, wait.Waiter.Name, wait.Waiter.Upgrades?.LeaseId),
        Since = wait.Since,
        Confirmed = TimeSpan.MaxValue, // All waits are read under the gate, so none is outdated.
        Owner = wait.Waiter.Terms.Owner,
    };

    private sealed record LongWait(LockWaiter Waiter, LockLease[] Held, TimeSpan Since, long Number);
}
