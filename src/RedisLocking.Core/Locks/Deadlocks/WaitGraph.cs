namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>Finds the deadlocks among waits, and chooses their victims. <c>tests/System/model/deadlock.pml</c> checks the choice.</summary>
internal sealed class WaitGraph
{
    private readonly List<WaitRecord> _waits;
    private readonly ILookup<LockName, (WaitRecord Wait, long Token)> _holders;

    private WaitGraph(List<WaitRecord> waits)
    {
        _waits = waits;
        _holders = waits.SelectMany(wait => wait.Holds, (wait, hold) => (wait, hold)).ToLookup(one => one.hold.Name, one => (one.wait, one.hold.Token));
    }

    /// <summary>Returns one cycle for each victim, whether it is due or not. The victims of the second release are left out.</summary>
    /// <remarks>
    /// The victim is the last wait of its cycle in one order of all waits. That order uses only values that never change,
    /// so processes that search at different times agree.
    /// </remarks>
    public static List<WaitCycle> FindCycles(IEnumerable<WaitRecord> waits, TimeSpan now)
    {
        var graph = Reduce(waits);
        var byAge = graph._waits.OrderBy(wait => wait.Since).ThenBy(wait => wait.Id.Provider, StringComparer.Ordinal).ThenBy(wait => wait.Id.Number).ToList();

        // The second release ends these waits whatever this process decides, so their cycles need no other victim.
        var ended = byAge.Exists(wait => wait.Rule == VictimRule.Youngest)
            ? graph.AddInOrder(byAge, isEnded: _ => true).Select(cycle => cycle.Victim).Where(wait => wait.Rule == VictimRule.Youngest)
            : [];

        // The wait that is about to time out loses the least, and its caller may have planned to give way. The sort is stable.
        var inOrder = byAge.Except(ended).OrderBy(wait => wait.Rule).ThenBy(wait => wait.IsTry)
            .ThenByDescending(wait => wait is { Rule: VictimRule.Late, Due: { } due } ? due : TimeSpan.MaxValue);
        return graph.AddInOrder(inOrder, isEnded: cycle => cycle.IsDue(now));
    }

    /// <summary>Returns the locks that are held by the waits of the cycles, or by waits behind them, with the number of such holders.</summary>
    public static Dictionary<LockName, (WaitCycle Cycle, int Holders)> FindBlockedLocks(IEnumerable<WaitRecord> waits, List<WaitCycle> cycles)
    {
        var waitsFor = waits.ToLookup(wait => wait.Name);
        var blocked = new Queue<(WaitRecord Wait, WaitCycle Cycle)>(cycles.SelectMany(cycle => cycle.Waits, (cycle, wait) => (wait, cycle)));
        Dictionary<LockName, (WaitCycle Cycle, int Holders)> locks = [];
        HashSet<(LockName Name, long Token)> counted = [];
        while (blocked.TryDequeue(out var next))
        {
            foreach (var hold in next.Wait.Holds)
            {
                if (!counted.Add(hold))
                    continue;
                var holders = locks.GetValueOrDefault(hold.Name).Holders + 1;
                locks[hold.Name] = (next.Cycle, holders);
                foreach (var behind in waitsFor[hold.Name].Where(wait => wait.Permits == holders))
                    blocked.Enqueue((behind, next.Cycle));
            }
        }

        return locks;
    }

    /// <summary>Removes the waits that can end, and those that block no other wait, until only deadlocks are left.</summary>
    private static WaitGraph Reduce(IEnumerable<WaitRecord> waits)
    {
        var graph = new WaitGraph([.. waits]);
        while (true)
        {
            var wanted = graph._waits.Select(wait => wait.Name).ToHashSet();
            var left = graph._waits.FindAll(wait => wait.Holds.Any(hold => wanted.Contains(hold.Name)) && graph.IsBlocked(wait));
            if (left.Count == graph._waits.Count)
                return graph;
            graph = new WaitGraph(left);
        }
    }

    /// <summary>Returns the cycles that each wait completes with those before it. A victim that is ended blocks no later wait.</summary>
    private List<WaitCycle> AddInOrder(IEnumerable<WaitRecord> waits, Func<WaitCycle, bool> isEnded)
    {
        HashSet<WaitRecord> survivors = [];
        List<WaitCycle> cycles = [];
        foreach (var wait in waits)
        {
            survivors.Add(wait);
            if (FindDeadlock(wait, survivors) is not { } cycle)
                continue;
            cycles.Add(cycle);
            if (isEnded(cycle))
                survivors.Remove(wait);
        }

        return cycles;
    }

    /// <summary>A cycle of the victim whose waits have all existed at one moment. Null if there is none.</summary>
    private WaitCycle? FindDeadlock(WaitRecord victim, HashSet<WaitRecord> among)
    {
        var reached = Reach(victim, among);
        if (!reached.Contains(victim))
            return null;

        foreach (var moment in reached.Select(wait => wait.Confirmed).Where(moment => Existed(victim, moment)).Distinct().OrderDescending())
        {
            if (Reduce(reached.Where(wait => Existed(wait, moment))).FindCycle(victim) is { } cycle)
                return new WaitCycle(cycle);
        }

        return null;

        static bool Existed(WaitRecord wait, TimeSpan moment) => wait.Since <= moment && moment <= wait.Confirmed;
    }

    /// <summary>The waits that hold the lock that this one wants, those that hold their locks, and so on.</summary>
    private HashSet<WaitRecord> Reach(WaitRecord start, HashSet<WaitRecord> among)
    {
        HashSet<WaitRecord> reached = [];
        HashSet<LockName> seen = [start.Name];
        var wanted = new Queue<LockName>(seen);
        while (wanted.TryDequeue(out var name))
        {
            foreach (var (holder, _) in _holders[name])
            {
                if (among.Contains(holder) && reached.Add(holder) && seen.Add(holder.Name))
                    wanted.Enqueue(holder.Name);
            }
        }

        return reached;
    }

    // Tasks that share a lease count as one holder.
    private bool IsBlocked(WaitRecord wait) => BlockersOf(wait).DistinctBy(holder => holder.Token).Skip(wait.Permits - 1).Any();

    // A reader waits for other readers too: it is only queued behind them if a writer in front of it waits for them.
    private IEnumerable<(WaitRecord Wait, long Token)> BlockersOf(WaitRecord wait) =>
        wait.IsUpgrade ? _holders[wait.Name].Where(holder => !wait.Holds.Contains((wait.Name, holder.Token))) : _holders[wait.Name];

    /// <summary>A shortest cycle that begins with this wait. Null if there is none.</summary>
    private WaitRecord[]? FindCycle(WaitRecord start)
    {
        HashSet<WaitRecord> seen = [];
        var paths = new Queue<WaitRecord[]>([[start]]);
        while (paths.TryDequeue(out var path))
        {
            foreach (var (next, _) in BlockersOf(path[^1]))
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
