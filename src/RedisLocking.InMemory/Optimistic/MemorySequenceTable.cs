namespace RedisLocking.Optimistic;

/// <summary>Represents the next numbers and the stored ranges of all sequences. Guarded by the store's gate.</summary>
internal sealed class MemorySequenceTable
{
    private readonly Dictionary<string, long> _next = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SequenceOptions> _ranges = new(StringComparer.Ordinal);

    /// <summary>Gets the next number, and the range that applies.</summary>
    /// <param name="name">The name of the sequence.</param>
    /// <param name="requestedRange">The range that the application specified, or null.</param>
    /// <exception cref="SequenceRangeException">The sequence has a different stored range.</exception>
    public (long Next, SequenceOptions Range) Find(string name, SequenceOptions? requestedRange)
    {
        var storedRange = _ranges.GetValueOrDefault(name);
        if (storedRange is not null && requestedRange is not null && storedRange != requestedRange)
            throw new SequenceRangeException(name, storedRange);
        var knownRange = storedRange ?? requestedRange;
        var range = knownRange ?? SequenceOptions.Unbounded;
        var next = _next.GetValueOrDefault(name, range.Minimum);
        return (SequenceSteps.ClampToRange(range, next), range);
    }

    public void Set(string name, long next) => _next[name] = next;

    public void SetRange(string name, SequenceOptions range) => _ranges[name] = range;
}
