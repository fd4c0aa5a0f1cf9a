using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Numerics;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;

namespace RedisLocking.TestSupport;

/// <summary>
/// Attaches a <see cref="MetricCollector{T}"/> to each instrument of a meter factory. The methods identify a time series by its tags,
/// written as <c>name=value</c>, sorted by name and separated by spaces.
/// </summary>
public sealed class Measurements : IMeterFactory
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<Meter> _meters = [];
    private readonly ConcurrentQueue<Collector> _collectors = [];

    /// <summary>Starts collecting.</summary>
    /// <param name="factory">The factory whose meters are collected. The default is this instance.</param>
    /// <param name="meter">The name of the only meter to collect. By default, all meters are collected.</param>
    public Measurements(IMeterFactory? factory = null, string? meter = null)
    {
        _listener.InstrumentPublished = (instrument, _) =>
        {
            var isInScope = ReferenceEquals(instrument.Meter.Scope, factory ?? this);
            if (isInScope && (meter is null || instrument.Meter.Name == meter))
                Collect(instrument);
        };
        _listener.Start();
    }

    /// <inheritdoc/>
    public Meter Create(MeterOptions options)
    {
        options.Scope = this;
        var meter = new Meter(options);
        _meters.Enqueue(meter);
        return meter;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _listener.Dispose();
        foreach (var collector in _collectors)
            collector.Subscription.Dispose();
        foreach (var meter in _meters)
            meter.Dispose();
    }

    /// <summary>Returns the sum of the measurements with exactly these tags.</summary>
    public double Sum(string instrument, string tags) => Values(instrument, tags).Sum();

    /// <summary>Returns the number of measurements with exactly these tags.</summary>
    public int Count(string instrument, string tags) => Values(instrument, tags).Length;

    /// <summary>Returns the largest measurement with exactly these tags, or 0 if there is none.</summary>
    public double Max(string instrument, string tags) => Values(instrument, tags).DefaultIfEmpty().Max();

    /// <summary>Returns the measurements with exactly these tags, in the order in which they were recorded.</summary>
    public double[] Values(string instrument, string tags) =>
        [.. GetSamples(instrument).Where(sample => sample.Tags == tags).Select(sample => sample.Value)];

    /// <summary>Returns the tags of each measurement, in the order in which they were recorded.</summary>
    public string[] TagsInOrder(string instrument) => [.. GetSamples(instrument).Select(sample => sample.Tags)];

    /// <summary>Returns the distinct tags of the measurements, sorted.</summary>
    public string[] Tags(string instrument) => [.. TagsInOrder(instrument).Distinct().Order(StringComparer.Ordinal)];

    private static Sample ToSample<T>(CollectedMeasurement<T> measurement)
        where T : struct, INumber<T>
    {
        var tags = measurement.Tags.OrderBy(tag => tag.Key, StringComparer.Ordinal).Select(tag => $"{tag.Key}={tag.Value}");
        return new Sample(double.CreateChecked(measurement.Value), string.Join(' ', tags));
    }

    // Multiple providers on one factory each create an instrument of the same name.
    private IEnumerable<Sample> GetSamples(string instrument) =>
        _collectors.Where(collector => collector.Instrument == instrument).SelectMany(collector => collector.GetSamples());

    private void Collect(Instrument instrument)
    {
        switch (instrument)
        {
            case Instrument<int> typed:
                Collect(typed);
                break;
            case Instrument<long> typed:
                Collect(typed);
                break;
            case Instrument<double> typed:
                Collect(typed);
                break;
        }
    }

    private void Collect<T>(Instrument<T> instrument)
        where T : struct, INumber<T>
    {
        var collector = new MetricCollector<T>(instrument);
        _collectors.Enqueue(new Collector(instrument.Name, collector, () => collector.GetMeasurementSnapshot().Select(ToSample)));
    }

    private sealed record Collector(string Instrument, IDisposable Subscription, Func<IEnumerable<Sample>> GetSamples);

    private sealed record Sample(double Value, string Tags);
}
