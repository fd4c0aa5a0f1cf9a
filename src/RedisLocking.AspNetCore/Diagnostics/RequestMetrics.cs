using System.Diagnostics.Metrics;

namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>Records the metrics of the <c>RedisLocking.AspNetCore</c> meter for locked and idempotent endpoints. Durations are in seconds.</summary>
internal sealed class RequestMetrics
{
    public const string MeterName = "RedisLocking.AspNetCore";

    private static readonly InstrumentAdvice<double> Durations = new()
    {
        HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60],
    };

    private readonly TimeProvider _time;
    private readonly Counter<long> _requests;
    private readonly Histogram<double> _waits;
    private readonly Histogram<double> _holds;
    private readonly Counter<long> _idempotent;

    public RequestMetrics(IMeterFactory factory, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        var meter = factory.Create(MeterName);
        _requests = meter.CreateCounter<long>("redislocking.requests", "{request}", "Requests to locked endpoints, by route, policy and result.");
        _waits = meter.CreateHistogram(
            "redislocking.request.wait.duration", "s", "Time that a request waited for its lock, by route, policy and result.", advice: Durations);
        _holds = meter.CreateHistogram(
            "redislocking.request.hold.duration", "s", "Time from the acquisition until the release completed, by route and policy.", advice: Durations);
        _idempotent = meter.CreateCounter<long>(
            "redislocking.idempotent.requests", "{request}", "Requests to idempotent endpoints, by route, policy and result.");
    }

    public long GetTimestamp() => _time.GetTimestamp();

    public TimeSpan GetElapsedTime(long timestamp) => _time.GetElapsedTime(timestamp);

    /// <summary>Counts a request to a locked endpoint, and records how long it has waited since the timestamp <paramref name="startedAt"/>.</summary>
    public void RecordAttempt(RequestTags tags, string result, long startedAt)
    {
        Count(tags, result);
        if (_waits.Enabled)
            _waits.Record(_time.GetElapsedTime(startedAt).TotalSeconds, tags.RouteTag, tags.PolicyTag, RequestTags.CreateResultTag(result));
    }

    /// <summary>Counts a request to a locked endpoint without recording a wait time. The result is one of the <see cref="RequestResults"/> values.</summary>
    public void Count(RequestTags tags, string result)
    {
        if (_requests.Enabled)
            _requests.Add(1, tags.RouteTag, tags.PolicyTag, RequestTags.CreateResultTag(result));
    }

    /// <summary>Counts a request to an idempotent endpoint. The result is one of the <see cref="IdempotencyResults"/> values.</summary>
    public void CountIdempotent(RequestTags tags, string result)
    {
        if (_idempotent.Enabled)
            _idempotent.Add(1, tags.RouteTag, tags.PolicyTag, RequestTags.CreateResultTag(result));
    }

    /// <summary>Records how long a request has held its lock since the timestamp <paramref name="acquiredAt"/>.</summary>
    public void RecordRelease(RequestTags tags, long acquiredAt)
    {
        if (_holds.Enabled)
            _holds.Record(_time.GetElapsedTime(acquiredAt).TotalSeconds, tags.RouteTag, tags.PolicyTag);
    }
}
