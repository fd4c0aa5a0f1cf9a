namespace RedisLocking.Deadlocks;

/// <summary>Finds the deadlocks among waits, and chooses their victims. <c>tests/model/deadlock.pml</c> checks the choice.</summary>
internal sealed class WaitGraph
{
    private readonly List<WaitRecord> _waits;
    private readonly ILookup<LockName, (WaitRecord Wait, long Token)> _holders;

    private WaitGraph(List<WaitRecord> waits)
    {
        _waits = waits;
        _holders = waits.SelectMany(wait => wait.Holds, (wait, hold) => (wait, hold)).ToLookup(one => one.hold.Name, one => (one.wait, one.hold.Token));
    }

    /// <summary>Returns one cycle for each victim. The victim is the first wait of its cycle, and the youngest.</summary>
    /// <remarks>
    /// The waits are added in the order of their age, and a wait that completes a deadlock is left out. The result for a
    /// wait therefore depends only on older ones, so processes that search at different times agree.
    /// </remarks>
    public static IEnumerable<IReadOnlyList<WaitRecord>> FindCycles(IEnumerable<WaitRecord> waits)
    {
        List<WaitRecord> survivors = [];
        var byAge = Reduce(waits)._waits.OrderBy(wait => wait.Since).ThenBy(wait => wait.Id.Provider, StringComparer.Ordinal).ThenBy(wait => wait.Id.Number);
        foreach (var youngest in byAge)
        {
            // A record that was last confirmed before this wait began may have ended before it began.
            if (Reduce(survivors.Append(youngest).Where(wait => wait.Confirmed >= youngest.Since)).FindCycle(youngest) is { } cycle)
                yield return cycle;
            else
                survivors.Add(youngest);
        }
    }

    /// <summary>The exception for the victim of a cycle.</summary>
    public static LockDeadlockException ToException(IReadOnlyList<WaitRecord> cycle, TimeSpan now) => new([.. cycle.Select(wait => wait.ToWait(now))]);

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
