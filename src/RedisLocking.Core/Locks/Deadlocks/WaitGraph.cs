namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// Finds cycles of callers that wait for each other's locks, and chooses the victim of each cycle: the wait that is aborted to break the deadlock.
/// The model in <c>tests/System/model/deadlock.pml</c> verifies the choice of victims.
/// </summary>
internal sealed class WaitGraph
{
    private readonly List<WaitRecord> _waits;
    private readonly ILookup<LockName, (WaitRecord Wait, long Token)> _holders;

    private WaitGraph(List<WaitRecord> waits)
    {
        _waits = waits;
        _holders = waits
            .SelectMany(wait => wait.HeldLeases, (wait, hold) => (wait, hold))
            .ToLookup(pair => pair.hold.Name, pair => (pair.wait, pair.hold.Token));
    }

    /// <summary>Returns one cycle for each victim, even if it's too early to abort that victim.</summary>
    /// <remarks>
    /// All waits are sorted, and the victim is the last wait of its cycle in that order. The order depends only on values that never
    /// change, so processes that search at different times choose the same victim.
    /// </remarks>
    public static List<WaitCycle> FindCycles(IEnumerable<WaitRecord> waits, TimeSpan now)
    {
        var graph = Reduce(waits);

        // Prefer the wait that is about to time out, because it loses the least and its caller might expect to fail.
        var preferredVictimsLast = graph._waits
            .OrderBy(wait => wait.Rule)
            .ThenBy(wait => wait.IsPreferredVictim)
            .ThenByDescending(GetDueTimeForSorting)
            .ThenBy(wait => wait.Since)
            .ThenBy(wait => wait.Id.Provider, StringComparer.Ordinal)
            .ThenBy(wait => wait.Id.Number);
        return graph.FindCyclesInOrder(preferredVictimsLast, now);
    }

    /// <summary>
    /// Returns the locks that are held by the callers in the cycles or by callers that the cycles block, each with the number of such
    /// holders.
    /// </summary>
    public static Dictionary<LockName, (WaitCycle Cycle, int Holders)> FindBlockedLocks(IEnumerable<WaitRecord> waits, List<WaitCycle> cycles)
    {
        var waitsByLock = waits.ToLookup(wait => wait.Name);
        var waitsInCycles = cycles.SelectMany(cycle => cycle.Waits, (cycle, wait) => (wait, cycle));
        var blockedWaits = new Queue<(WaitRecord Wait, WaitCycle Cycle)>(waitsInCycles);
        Dictionary<LockName, (WaitCycle Cycle, int Holders)> blockedLocks = [];
        HashSet<(LockName Name, long Token)> countedLeases = [];
        while (blockedWaits.TryDequeue(out var blocked))
        {
            foreach (var lease in blocked.Wait.HeldLeases)
            {
                if (!countedLeases.Add(lease))
                    continue;

                var holderCount = blockedLocks.GetValueOrDefault(lease.Name).Holders + 1;
                blockedLocks[lease.Name] = (blocked.Cycle, holderCount);

                // A wait is blocked as soon as the holders of all permits of its lock are blocked.
                foreach (var newlyBlocked in waitsByLock[lease.Name].Where(wait => wait.Permits == holderCount))
                    blockedWaits.Enqueue((newlyBlocked, blocked.Cycle));
            }
        }

        return blockedLocks;
    }

    /// <summary>Removes the waits that aren't blocked and the waits that block no other wait, until only deadlocks remain.</summary>
    private static WaitGraph Reduce(IEnumerable<WaitRecord> waits)
    {
        var graph = new WaitGraph([.. waits]);
        while (true)
        {
            var requestedLocks = graph._waits.Select(wait => wait.Name).ToHashSet();
            var remaining = graph._waits.FindAll(wait => HoldsAny(wait, requestedLocks) && graph.IsBlocked(wait));
            if (remaining.Count == graph._waits.Count)
                return graph;
            graph = new WaitGraph(remaining);
        }
    }

    private static bool HoldsAny(WaitRecord wait, HashSet<LockName> locks) => wait.HeldLeases.Any(lease => locks.Contains(lease.Name));

    private static TimeSpan GetDueTimeForSorting(WaitRecord wait) => wait is { Rule: VictimRule.Late, Due: { } due } ? due : TimeSpan.MaxValue;

    /// <summary>
    /// Considers the waits one at a time, and returns each cycle that a wait forms with the waits before it. That wait is the cycle's victim.
    /// If the cycle is due, the victim is aborted and doesn't block later waits.
    /// </summary>
    private List<WaitCycle> FindCyclesInOrder(IEnumerable<WaitRecord> waits, TimeSpan now)
    {
        HashSet<WaitRecord> survivors = [];
        List<WaitCycle> cycles = [];
        foreach (var wait in waits)
        {
            survivors.Add(wait);
            if (FindDeadlock(wait, survivors) is not { } cycle)
                continue;
            cycles.Add(cycle);
            if (cycle.IsDue(now))
                survivors.Remove(wait);
        }

        return cycles;
    }

    /// <summary>Returns a cycle that contains the victim and whose waits all existed at the same moment, or null if there is none.</summary>
    private WaitCycle? FindDeadlock(WaitRecord victim, HashSet<WaitRecord> candidates)
    {
        var reached = FindReachable(victim, candidates);
        if (!reached.Contains(victim))
            return null;

        // The waits were reported at different times, so one might have completed before another started. If they did overlap, they all
        // existed at the earliest of their Confirmed times, so only the Confirmed times need to be checked.
        var moments = reached
            .Select(wait => wait.Confirmed)
            .Where(moment => Existed(victim, moment))
            .Distinct()
            .OrderDescending();
        foreach (var moment in moments)
        {
            var snapshot = Reduce(reached.Where(wait => Existed(wait, moment)));
            if (snapshot.FindCycle(victim) is { } cycle)
                return new WaitCycle(cycle);
        }

        return null;

        static bool Existed(WaitRecord wait, TimeSpan moment) => wait.Since <= moment && moment <= wait.Confirmed;
    }

    /// <summary>Returns the waits that block the specified wait, directly or transitively.</summary>
    private HashSet<WaitRecord> FindReachable(WaitRecord start, HashSet<WaitRecord> candidates)
    {
        HashSet<WaitRecord> reached = [];
        HashSet<LockName> seen = [start.Name];
        var locksToVisit = new Queue<LockName>(seen);
        while (locksToVisit.TryDequeue(out var name))
        {
            foreach (var (holder, _) in _holders[name])
            {
                if (!candidates.Contains(holder))
                    continue;
                if (!reached.Add(holder))
                    continue;
                if (seen.Add(holder.Name))
                    locksToVisit.Enqueue(holder.Name);
            }
        }

        return reached;
    }

    // A wait is blocked if the holders of all permits are waiting too. Tasks that share a lease count as one holder.
    private bool IsBlocked(WaitRecord wait)
    {
        var holders = GetBlockers(wait).DistinctBy(holder => holder.Token);
        return holders.Skip(wait.Permits - 1).Any();
    }

    // A reader is also blocked by other readers, because it's queued only if a writer ahead of it waits for them.
    private IEnumerable<(WaitRecord Wait, long Token)> GetBlockers(WaitRecord wait)
    {
        var holders = _holders[wait.Name];
        if (!wait.IsUpgrade)
            return holders;

        // A reader that waits to upgrade isn't blocked by its own read lease.
        return holders.Where(holder => !wait.HeldLeases.Contains((wait.Name, holder.Token)));
    }

    /// <summary>Returns a shortest cycle that starts with the specified wait, or null if there is none.</summary>
    private WaitRecord[]? FindCycle(WaitRecord start)
    {
        HashSet<WaitRecord> seen = [];
        var paths = new Queue<WaitRecord[]>([[start]]);
        while (paths.TryDequeue(out var path))
        {
            foreach (var (next, _) in GetBlockers(path[^1]))
            {
                if (next == start)
                    return path;
                if (seen.Add(next))
                    paths.Enqueue([.. path, next]);
            }
        }

        return null;
    }
}
