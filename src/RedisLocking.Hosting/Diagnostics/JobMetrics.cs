using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace RedisLocking.Diagnostics;

/// <summary>The metrics of the cron jobs of an application.</summary>
internal sealed class JobMetrics : IDisposable
{
    private const string MeterName = "RedisLocking";

    private readonly ConcurrentDictionary<LockName, long> _lastSuccess = new();
    private readonly Meter _meter;

    public JobMetrics(IMeterFactory? meters)
    {
        _meter = meters?.Create(MeterName) ?? new Meter(MeterName);
        _meter.CreateObservableGauge(
            "redislocking.job.last_success",
            () => _lastSuccess.Select(job => new Measurement<long>(job.Value, new KeyValuePair<string, object?>("redislocking.job.name", job.Key.Value))),
            unit: "s",
            description: "When a cron job last completed on any server, as Unix time. 0 if it never has.");
    }

    /// <summary>Sets the last success of a job. A record that the store has lost does not erase it.</summary>
    public void Report(LockName job, DateTimeOffset? lastSuccess) => _lastSuccess[job] = lastSuccess?.ToUnixTimeSeconds() ?? _lastSuccess.GetValueOrDefault(job);

    // A meter of a factory ignores this.
    public void Dispose() => _meter.Dispose();
}
