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
        var writers = history
            .SelectMany(transaction => transaction.Writes.Select(write => (write.Key, Version: write.Value, Writer: transaction)))
            .GroupBy(write => write.Key)
            .ToDictionary(writes => writes.Key, writes => writes.OrderBy(write => write.Version).ToList());

        // If two transactions wrote the same version, each one overwrote the other.
        foreach (var (_, writes) in writers)
        {
            foreach (var (earlier, later) in writes.Zip(writes.Skip(1)))
            {
                AddEdge(earlier.Writer, later.Writer, Dependency.WriteWrite);
                if (earlier.Version == later.Version)
                    AddEdge(later.Writer, earlier.Writer, Dependency.WriteWrite);
            }
        }

        foreach (var reader in history)
        {
            foreach (var (key, version) in reader.Reads)
            {
                var writes = writers.GetValueOrDefault(key, []);
                if (writes.FirstOrDefault(write => write.Version == version).Writer is { } writer)
                    AddEdge(writer, reader, Dependency.WriteRead);
                if (writes.FirstOrDefault(write => write.Version > version).Writer is { } next)
                    AddEdge(reader, next, Dependency.ReadWrite);
            }
        }
    }

    /// <summary>Returns a description of each edge in a cycle, or null if there is no cycle.</summary>
    /// <param name="include">Selects the dependencies to consider, or null for all.</param>
    public IReadOnlyList<string>? FindCycle(Func<Dependency, bool>? include = null)
    {
        var finished = new HashSet<CommittedTransaction>();
        var path = new List<(CommittedTransaction From, Dependency Kind)>();
        return _edges.Keys
            .Select(start => Search(start, include ?? (_ => true), finished, path))
            .FirstOrDefault(cycle => cycle is not null);
    }

    private static List<string> DescribeCycle(List<(CommittedTransaction From, Dependency Kind)> steps) =>
        [.. steps.Select((step, index) => $"{step.From} → {steps[(index + 1) % steps.Count].From} ({step.Kind})")];

    private List<string>? Search(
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
            var cycle = Search(later, include, finished, path);
            if (cycle is not null)
                return cycle;
            path.RemoveAt(path.Count - 1);
        }

        finished.Add(current);
        return null;
    }

    private void AddEdge(CommittedTransaction earlier, CommittedTransaction later, Dependency dependency)
    {
        if (earlier != later)
            _edges[earlier].Add((later, dependency));
    }
}
