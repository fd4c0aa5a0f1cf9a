using System.Diagnostics.Metrics;

namespace RedisLocking.Server.Telemetry;

/// <summary>Aggregates the measurements of one instrument.</summary>
internal sealed class Metric
{
    /// <summary>The maximum number of distinct tag sets. Measurements with additional tag sets are aggregated in one overflow series.</summary>
    public const int MaxSeries = 1_000;

    // OpenTelemetry's default bucket boundaries for histograms without advice.
    private static readonly double[] DefaultBounds = [0, 5, 10, 25, 50, 75, 100, 250, 500, 750, 1000, 2500, 5000, 7500, 10000];

    private static readonly KeyValuePair<string, object?>[] OverflowTags = [new("otel_metric_overflow", "true")];

    private readonly Lock _gate = new();
    private readonly Dictionary<int, List<MetricSeries>> _byHash = [];
    private readonly List<MetricSeries> _series = [];
    private readonly MetricType _type;
    private MetricSeries? _overflow;

    public Metric(Instrument instrument, MetricType type, IReadOnlyList<double>? advisedBounds)
    {
        _type = type;
        if (type is MetricType.Histogram)
            Bounds = advisedBounds ?? DefaultBounds;
        Name = PrometheusName.From(instrument, isCounter: type is MetricType.Counter or MetricType.ObservedCounter);
        Description = instrument.Description ?? "";
    }

    public string Name { get; }

    public string Description { get; }

    /// <summary>Gets the upper bounds of the buckets, or null if the metric isn't a histogram.</summary>
    public IReadOnlyList<double>? Bounds { get; }

    public string PrometheusType => _type switch
    {
        MetricType.Histogram => "histogram",
        MetricType.Counter or MetricType.ObservedCounter => "counter",
        _ => "gauge",
    };

    public void Measure(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        lock (_gate)
        {
            var series = GetOrAdd(tags);
            series.IsMeasured = true;
            switch (_type)
            {
                case MetricType.Counter or MetricType.UpDown:
                    series.Add(value);
                    break;
                case MetricType.Histogram:
                    series.Record(value);
                    break;
                default:
                    series.Set(value);
                    break;
            }
        }
    }

    /// <summary>
    /// Removes the series that had no measurement since the last call, except for the overflow series. Otherwise, the last value for a Redis server that
    /// is no longer a primary could keep an alert firing.
    /// </summary>
    public void RemoveStaleSeries()
    {
        lock (_gate)
        {
            var removedCount = _series.RemoveAll(series => !series.IsMeasured && series != _overflow);
            if (removedCount > 0)
            {
                foreach (var (hash, seriesWithHash) in _byHash)
                {
                    seriesWithHash.RemoveAll(series => !series.IsMeasured);
                    if (seriesWithHash.Count == 0)
                        _byHash.Remove(hash);
                }
            }

            foreach (var series in _series)
                series.IsMeasured = false;
        }
    }

    /// <summary>Calls an action for each series. The series don't change during the call.</summary>
    public void ForEachSeries(Action<MetricSeries> action)
    {
        lock (_gate)
        {
            foreach (var series in _series)
                action(series);
        }
    }

    private static int ComputeHash(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var hash = new HashCode();
        foreach (var (name, value) in tags)
        {
            hash.Add(name, StringComparer.Ordinal);
            hash.Add(value);
        }

        return hash.ToHashCode();
    }

    // The series are found by hash, because a span can't be a dictionary key, and copying the tags would allocate for every measurement.
    private MetricSeries GetOrAdd(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var hash = ComputeHash(tags);
        if (!_byHash.TryGetValue(hash, out var seriesWithHash))
            seriesWithHash = [];
        foreach (var candidate in seriesWithHash)
        {
            if (candidate.HasTags(tags))
                return candidate;
        }

        if (_series.Count >= MaxSeries)
        {
            _overflow ??= Add(OverflowTags);
            return _overflow;
        }

        _byHash[hash] = seriesWithHash;
        var added = Add(tags.ToArray());
        seriesWithHash.Add(added);
        return added;
    }

    private MetricSeries Add(KeyValuePair<string, object?>[] tags)
    {
        var added = new MetricSeries(tags, Bounds);
        _series.Add(added);
        return added;
    }
}

/// <summary>Specifies how measurements are aggregated.</summary>
internal enum MetricType
{
    /// <summary>The sum of the measurements. None is negative.</summary>
    Counter,

    /// <summary>The sum of the measurements.</summary>
    UpDown,

    /// <summary>Each measurement is the current sum.</summary>
    ObservedCounter,

    /// <summary>The last measurement.</summary>
    Gauge,

    /// <summary>The number of measurements in each bucket.</summary>
    Histogram,
}
