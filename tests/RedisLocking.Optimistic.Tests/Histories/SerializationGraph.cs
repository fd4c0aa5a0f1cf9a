namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Specifies why one transaction must precede another in any equivalent serial order.</summary>
internal enum Dependency
{
    /// <summary>The later transaction overwrote a version that the first one wrote.</summary>
    WriteWrite,

    /// <summary>The later transaction read a version that the first one wrote.</summary>
    WriteRead,

    /// <summary>The later transaction overwrote a version that the first one read.</summary>
    ReadWrite,
}

/// <summary>
/// Represents Adya's direct serialization graph. The versions of a key are numbered in write order, so all edges are known. A history is serializable
/// if and only if the graph has no cycle.
/// </summary>
internal sealed class SerializationGraph
{
    private readonly Dictionary<CommittedTransaction, List<(CommittedTransaction Later, Dependency Kind)>> _edges;

    public SerializationGraph(IReadOnlyList<CommittedTransaction> history)
    {
        _edges = history.ToDictionary(transaction => transaction, _ => new List<(CommittedTransaction, Dependency)>());
        var writesByKey = history
            .SelectMany(transaction => transaction.Writes.Select(write => new KeyWrite(write.Key, write.Value, transaction)))
            .GroupBy(write => write.Key)
            .ToDictionary(writes => writes.Key, writes => writes.OrderBy(write => write.Version).ToList());

        foreach (var writes in writesByKey.Values)
            AddWriteDependencies(writes);

        foreach (var reader in history)
        {
            foreach (var (key, version) in reader.Reads)
                AddReadDependencies(reader, version, writesByKey.GetValueOrDefault(key, []));
        }
    }

    /// <summary>Returns a description of each edge in a cycle, or null if there is no cycle.</summary>
    /// <param name="include">Selects the dependencies to consider, or null for all.</param>
    public IReadOnlyList<string>? FindCycle(Func<Dependency, bool>? include = null)
    {
        include ??= _ => true;
        var finished = new HashSet<CommittedTransaction>();
        var path = new List<(CommittedTransaction From, Dependency Kind)>();
        foreach (var start in _edges.Keys)
        {
            var cycle = FindCycleFrom(start, include, finished, path);
            if (cycle is not null)
                return cycle;
        }

        return null;
    }

    private static List<string> DescribeCycle(List<(CommittedTransaction From, Dependency Kind)> steps) =>
        [.. steps.Select((step, index) => $"{step.From} → {steps[(index + 1) % steps.Count].From} ({step.Kind})")];

    /// <summary>Searches depth-first for a cycle that is reachable from a transaction.</summary>
    /// <param name="current">The transaction to visit.</param>
    /// <param name="include">Selects the dependencies to follow.</param>
    /// <param name="finished">The transactions from which no cycle is reachable.</param>
    /// <param name="path">The edges that lead to <paramref name="current"/>.</param>
    private List<string>? FindCycleFrom(
        CommittedTransaction current,
        Func<Dependency, bool> include,
        HashSet<CommittedTransaction> finished,
        List<(CommittedTransaction From, Dependency Kind)> path)
    {
        if (finished.Contains(current))
            return null;
        var cycleStart = path.FindIndex(step => step.From == current);
        if (cycleStart >= 0)
            return DescribeCycle(path[cycleStart..]);

        foreach (var (later, dependency) in _edges[current].Where(edge => include(edge.Kind)))
        {
            path.Add((current, dependency));
            var cycle = FindCycleFrom(later, include, finished, path);
            if (cycle is not null)
                return cycle;
            path.RemoveAt(path.Count - 1);
        }

        finished.Add(current);
        return null;
    }

    private void AddWriteDependencies(List<KeyWrite> orderedWrites)
    {
        foreach (var (earlier, later) in orderedWrites.Zip(orderedWrites.Skip(1)))
        {
            AddEdge(earlier.Writer, later.Writer, Dependency.WriteWrite);

            // If two transactions wrote the same version, each one overwrote the other.
            if (earlier.Version == later.Version)
                AddEdge(later.Writer, earlier.Writer, Dependency.WriteWrite);
        }
    }

    private void AddReadDependencies(CommittedTransaction reader, long readVersion, List<KeyWrite> orderedWrites)
    {
        var observedWrite = orderedWrites.Find(write => write.Version == readVersion);
        if (observedWrite is not null)
            AddEdge(observedWrite.Writer, reader, Dependency.WriteRead);

        var nextWrite = orderedWrites.Find(write => write.Version > readVersion);
        if (nextWrite is not null)
            AddEdge(reader, nextWrite.Writer, Dependency.ReadWrite);
    }

    private void AddEdge(CommittedTransaction earlier, CommittedTransaction later, Dependency dependency)
    {
        if (earlier != later)
            _edges[earlier].Add((later, dependency));
    }

    private sealed record KeyWrite(string Key, long Version, CommittedTransaction Writer);
}
