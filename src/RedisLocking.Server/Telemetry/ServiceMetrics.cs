using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Diagnostics;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Limits;

namespace RedisLocking.Server.Telemetry;

/// <summary>Defines the metrics of the service, in addition to the metrics of the lock provider and ASP.NET Core.</summary>
internal sealed class ServiceMetrics
{
    public const string MeterName = "RedisLocking.Server";

    private long _unavailableCount;

    public ServiceMetrics(IMeterFactory factory, WaiterLimit waiterLimit, ApiKeyRing keys, TimeProvider time)
    {
        var started = time.GetTimestamp();
        var meter = factory.Create(MeterName);
        meter.CreateObservableGauge("redislocking.service.waiting", () => waiterLimit.Count, "{request}", "Requests that currently wait for locks.");
        meter.CreateObservableCounter(
            "redislocking.service.waiting.refused", () => waiterLimit.RejectedCount, "{request}", "Requests that were rejected because too many were waiting.");
        meter.CreateObservableCounter(
            "redislocking.service.unavailable",
            () => Volatile.Read(ref _unavailableCount),
            "{request}",
            "Requests that failed with 503 because Redis did not respond or rejected a command.");
        meter.CreateObservableGauge(
            "redislocking.service.keys_file.wrong",
            () => keys.Error is null ? 0 : 1,
            "{file}",
            "1 while the API key file is invalid and the previous keys remain in use.");
        meter.CreateObservableGauge(
            "redislocking.service.uptime",
            () => time.GetElapsedTime(started).TotalSeconds,
            "s",
            "The time since the counters of this service instance started at 0.");
    }

    /// <summary>
    /// Middleware that counts the requests that fail with 503. Waiters that are canceled at shutdown aren't counted, because their response doesn't come
    /// from an exception.
    /// </summary>
    public async Task CountUnavailableAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        if (context.Response.StatusCode == StatusCodes.Status503ServiceUnavailable && context.Features.Get<IExceptionHandlerFeature>() is not null)
            Interlocked.Increment(ref _unavailableCount);
    }
}
