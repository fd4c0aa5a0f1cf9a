namespace RedisLocking.Server.Telemetry;

/// <summary>Aggregates the measurements of one instrument with one set of tags.</summary>
/// <param name="tags">The tags of the measurements.</param>
/// <param name="bounds">The upper bounds of the buckets. Null if it is not a histogram.</param>
internal sealed class MetricSeries(KeyValuePair<string, object?>[] tags, IReadOnlyList<double>? bounds)
{
    private readonly long[]? _counts = bounds is null ? null : new long[bounds.Count + 1];

    public IReadOnlyList<KeyValuePair<string, object?>> Tags => tags;

    /// <summary>Gets the sum or the last value.</summary>
    public double Value { get; private set; }

    /// <summary>Gets the number of measurements in each bucket. The last bucket is above all bounds.</summary>
    public IReadOnlyList<long>? Counts => _counts;

    /// <summary>Gets or sets a value indicating whether the series has had a measurement since the last collection.</summary>
    public bool IsMeasured { get; set; }

    public void Add(double value) => Value += value;

    public void Set(double value) => Value = value;

    public void Record(double value)
    {
        var bucket = 0;
        while (bucket < bounds!.Count && value > bounds[bucket])
            bucket++;
        _counts![bucket]++;
        Value += value;
    }

    public bool HasTags(ReadOnlySpan<KeyValuePair<string, object?>> others)
    {
        if (others.Length != tags.Length)
            return false;
        for (var index = 0; index < tags.Length; index++)
        {
            if (tags[index].Key != others[index].Key || !Equals(tags[index].Value, others[index].Value))
                return false;
        }

        return true;
    }
}
