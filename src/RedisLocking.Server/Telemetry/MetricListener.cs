using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Numerics;

namespace RedisLocking.Server.Telemetry;

/// <summary>
/// Collects the measurements of the meters that have the given names. Except for the .NET runtime's meter, a meter is included only if the application's
/// meter factory created it.
/// </summary>
internal sealed class MetricListener : IDisposable
{
    private readonly Lock _gate = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<Instrument, Metric> _metrics = new();

    public MetricListener(IEnumerable<string> meters, IMeterFactory? factory = null)
    {
        var meterNames = meters.ToHashSet(StringComparer.Ordinal);
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            var isApplicationOrRuntimeMeter = instrument.Meter.Scope == factory || instrument.Meter.Name == TelemetrySources.RuntimeMeter;
            var isCollected = meterNames.Contains(instrument.Meter.Name) && isApplicationOrRuntimeMeter;
            if (!isCollected || GetMetricType(instrument) is not { } type)
                return;

            var metric = _metrics.GetOrAdd(instrument, new Metric(instrument, type, GetBounds(instrument)));
            listener.EnableMeasurementEvents(instrument, metric);
        };
        RegisterCallback<byte>();
        RegisterCallback<short>();
        RegisterCallback<int>();
        RegisterCallback<long>();
        RegisterCallback<float>();
        RegisterCallback<double>();
        RegisterCallback<decimal>();
        _listener.Start();
    }

    /// <summary>Returns the current metrics, ordered by name.</summary>
    public IReadOnlyList<Metric> Collect()
    {
        lock (_gate)
        {
            _listener.RecordObservableInstruments();
            foreach (var (_, metric) in _metrics.Where(pair => pair.Key.IsObservable))
                metric.RemoveStaleSeries();
        }

        return [.. _metrics.Values.OrderBy(metric => metric.Name, StringComparer.Ordinal)];
    }

    public void Dispose() => _listener.Dispose();

    private void RegisterCallback<T>()
        where T : struct, INumber<T> =>
        _listener.SetMeasurementEventCallback<T>(static (_, measurement, tags, state) => ((Metric)state!).Measure(double.CreateChecked(measurement), tags));

    private static MetricType? GetMetricType(Instrument instrument)
    {
        var kind = instrument.GetType();
        if (!kind.IsGenericType)
            return null;
        return kind.GetGenericTypeDefinition() switch
        {
            var type when type == typeof(Counter<>) => MetricType.Counter,
            var type when type == typeof(UpDownCounter<>) => MetricType.UpDown,
            var type when type == typeof(Histogram<>) => MetricType.Histogram,
            var type when type == typeof(ObservableCounter<>) => MetricType.ObservedCounter,
            var type when type == typeof(ObservableUpDownCounter<>) || type == typeof(ObservableGauge<>) || type == typeof(Gauge<>) => MetricType.Gauge,
            _ => null,
        };
    }

    private static IReadOnlyList<double>? GetBounds(Instrument instrument) => instrument switch
    {
        Histogram<double> histogram => histogram.Advice?.HistogramBucketBoundaries,
        Histogram<long> histogram => ToDoubles(histogram.Advice?.HistogramBucketBoundaries),
        Histogram<int> histogram => ToDoubles(histogram.Advice?.HistogramBucketBoundaries),
        _ => null,
    };

    private static double[]? ToDoubles<T>(IReadOnlyList<T>? bounds)
        where T : struct, INumber<T> => bounds?.Select(double.CreateChecked).ToArray();
}
