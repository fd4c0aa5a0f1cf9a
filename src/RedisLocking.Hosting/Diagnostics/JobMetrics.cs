using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace RedisLocking.Diagnostics;

/// <summary>Records the metrics of an application's cron jobs.</summary>
internal sealed class JobMetrics : IDisposable
{
    public const string NameTag = "redislocking.job.name";
    public const string OutcomeTag = "redislocking.job.outcome";

    private const string MeterName = "RedisLocking";

    private readonly ConcurrentDictionary<LockName, long> _lastSuccess = new();
    private readonly Meter _meter;
    private readonly Histogram<double> _duration;

    public JobMetrics(IMeterFactory? meters)
    {
        _meter = meters?.Create(MeterName) ?? new Meter(MeterName);
        _meter.CreateObservableGauge(
            "redislocking.job.last_success",
            () => _lastSuccess.Select(static entry => CreateMeasurement(entry.Key, entry.Value)),
            unit: "s",
            description: "The Unix time at which a cron job last completed on any instance, or 0 if it never has.");
        _duration = _meter.CreateHistogram(
            "redislocking.job.duration",
            unit: "s",
            description: "The duration of an attempt to run a cron job, without the retry delay.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.1, 0.5, 1, 5, 15, 60, 300, 900, 3_600, 14_400] });
    }

    public void RecordAttempt(LockName job, string outcome, TimeSpan duration) =>
        _duration.Record(duration.TotalSeconds, new(NameTag, job.Value), new(OutcomeTag, outcome));

    /// <summary>
    /// Sets the time of a job's last success. Null leaves a known time unchanged, because the store might have lost the record. If no time is known, null
    /// creates the series with the value 0.
    /// </summary>
    public void RecordLastSuccess(LockName job, DateTimeOffset? lastSuccess)
    {
        var unixSeconds = lastSuccess?.ToUnixTimeSeconds() ?? _lastSuccess.GetValueOrDefault(job);
        _lastSuccess[job] = unixSeconds;
    }

    // Disposing has no effect on a meter that a factory created.
    public void Dispose() => _meter.Dispose();

    private static Measurement<long> CreateMeasurement(LockName job, long unixSeconds) =>
        new(unixSeconds, new KeyValuePair<string, object?>(NameTag, job.Value));
}
