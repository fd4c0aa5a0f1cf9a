using System.Diagnostics.Metrics;

namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>Records the metrics of the <c>RedisLocking.AspNetCore</c> meter for locked and idempotent endpoints. Durations are in seconds.</summary>
internal sealed class RequestMetrics
{
    public const string MeterName = "RedisLocking.AspNetCore";

    private static readonly InstrumentAdvice<double> DurationBuckets = new()
    {
        HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60],
    };

    private readonly TimeProvider _time;
    private readonly Counter<long> _lockedRequests;
    private readonly Histogram<double> _waitDurations;
    private readonly Histogram<double> _holdDurations;
    private readonly Counter<long> _idempotentRequests;

    public RequestMetrics(IMeterFactory factory, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        var meter = factory.Create(MeterName);
        _lockedRequests = meter.CreateCounter<long>("redislocking.requests", "{request}", "Requests to locked endpoints, by route, policy and result.");
        _waitDurations = meter.CreateHistogram(
            "redislocking.request.wait.duration", "s", "Time that a request waited for its lock, by route, policy and result.", advice: DurationBuckets);
        _holdDurations = meter.CreateHistogram(
            "redislocking.request.hold.duration", "s", "Time from the acquisition until the release completed, by route and policy.", advice: DurationBuckets);
        _idempotentRequests = meter.CreateCounter<long>(
            "redislocking.idempotent.requests", "{request}", "Requests to idempotent endpoints, by route, policy and result.");
    }

    public long GetTimestamp() => _time.GetTimestamp();

    public TimeSpan GetElapsedTime(long timestamp) => _time.GetElapsedTime(timestamp);

    /// <summary>Counts a request to a locked endpoint, and records how long it has waited since the timestamp <paramref name="startedAt"/>.</summary>
    public void RecordAttempt(RequestTags tags, string result, long startedAt)
    {
        CountLocked(tags, result);
        if (_waitDurations.Enabled)
            _waitDurations.Record(_time.GetElapsedTime(startedAt).TotalSeconds, tags.RouteTag, tags.PolicyTag, RequestTags.CreateResultTag(result));
    }

    /// <summary>Counts a request to a locked endpoint without recording a wait time. The result is one of the <see cref="RequestResults"/> values.</summary>
    public void CountLocked(RequestTags tags, string result)
    {
        if (_lockedRequests.Enabled)
            _lockedRequests.Add(1, tags.RouteTag, tags.PolicyTag, RequestTags.CreateResultTag(result));
    }

    /// <summary>Counts a request to an idempotent endpoint. The result is one of the <see cref="IdempotencyResults"/> values.</summary>
    public void CountIdempotent(RequestTags tags, string result)
    {
        if (_idempotentRequests.Enabled)
            _idempotentRequests.Add(1, tags.RouteTag, tags.PolicyTag, RequestTags.CreateResultTag(result));
    }

    /// <summary>Records how long a request has held its lock since the timestamp <paramref name="acquiredAt"/>.</summary>
    public void RecordRelease(RequestTags tags, long acquiredAt)
    {
        if (_holdDurations.Enabled)
            _holdDurations.Record(_time.GetElapsedTime(acquiredAt).TotalSeconds, tags.RouteTag, tags.PolicyTag);
    }
}
