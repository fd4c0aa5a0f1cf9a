using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>Converts a list of <see cref="EntryChange"/> objects to the parts of a transaction, and interprets its replies.</summary>
internal sealed class ChangeBatch
{
    private readonly IReadOnlyList<EntryChange> _changes;
    private readonly JsonSerializerOptions _options;
    private readonly List<(Expected Expected, Operation Operation)> _prepared;

    /// <summary>Initializes a new instance of the <see cref="ChangeBatch"/> class, and serializes the values.</summary>
    public ChangeBatch(IReadOnlyList<EntryChange> changes, JsonSerializerOptions options)
    {
        _changes = changes;
        _options = options;
        _prepared = [.. changes.Select(change => change.Prepare(options))];
    }

    /// <summary>Returns a comparison for each change that expects a state other than <see cref="Expected.Any"/>.</summary>
    public IEnumerable<Comparison> GetComparisons()
    {
        for (var index = 0; index < _changes.Count; index++)
        {
            if (_prepared[index].Expected.ToComparison(_changes[index].Key) is { } comparison)
                yield return comparison;
        }
    }

    /// <summary>Returns the put or delete operation of each change.</summary>
    public IEnumerable<Operation> GetWrites() => _prepared.Select(change => change.Operation);

    /// <summary>Returns the operations that read the current entries, which are reported if a comparison fails.</summary>
    public IEnumerable<Operation> GetReads() => _changes.Select(change => Operation.Get(change.Key));

    /// <summary>Sets the new versions in the values that were written.</summary>
    /// <param name="writeReplies">A list that starts with the replies to <see cref="GetWrites"/>.</param>
    public void SetVersions(IReadOnlyList<OperationReply> writeReplies)
    {
        for (var index = 0; index < _changes.Count; index++)
            _changes[index].SetVersion(writeReplies[index], _options);
    }

    /// <summary>Returns a conflict for each entry that isn't in the expected state.</summary>
    /// <param name="readReplies">The replies to <see cref="GetReads"/>.</param>
    public List<VersionConflict> FindConflicts(IReadOnlyList<OperationReply> readReplies)
    {
        var conflicts = new List<VersionConflict>();
        for (var index = 0; index < _changes.Count; index++)
        {
            var expected = _prepared[index].Expected;
            var current = readReplies[index].Entry;
            if (!expected.IsMetBy(current))
                conflicts.Add(new VersionConflict(_changes[index].Key, expected, current));
        }

        return conflicts;
    }
}
