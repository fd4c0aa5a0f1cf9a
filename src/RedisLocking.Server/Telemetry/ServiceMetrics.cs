using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Diagnostics;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Limits;

namespace RedisLocking.Server.Telemetry;

/// <summary>The service's own measurements, in addition to those of the engine and the framework.</summary>
internal sealed class ServiceMetrics
{
    public const string MeterName = "RedisLocking.Server";

    private long _unavailable;

    public ServiceMetrics(IMeterFactory factory, WaiterLimit waiting, ApiKeyRing keys, TimeProvider time)
    {
        var started = time.GetTimestamp();
        var meter = factory.Create(MeterName);
        meter.CreateObservableGauge("redislocking.service.waiting", () => waiting.Count, "{request}", "Requests that currently wait for locks.");
        meter.CreateObservableCounter("redislocking.service.waiting.refused", () => waiting.Refused, "{request}", "Requests that were refused because too many waited.");
        meter.CreateObservableCounter("redislocking.service.unavailable", () => Volatile.Read(ref _unavailable), "{request}", "Requests that got a 503 because Redis did not answer, or refused.");
        meter.CreateObservableGauge("redislocking.service.keys_file.wrong", () => keys.Mistake is null ? 0 : 1, "{file}", "1 while the file of API keys has a mistake, so that the previous keys stay in use.");
        meter.CreateObservableGauge("redislocking.service.uptime", () => time.GetElapsedTime(started).TotalSeconds, "s", "The time since the counters of this replica started at 0.");
    }

    /// <summary>Middleware that counts the requests which fail with a 503. A replica that stops answers its waiters without an exception, so they do not count.</summary>
    public async Task CountUnavailableAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        if (context.Response.StatusCode == StatusCodes.Status503ServiceUnavailable && context.Features.Get<IExceptionHandlerFeature>() is not null)
            Interlocked.Increment(ref _unavailable);
    }
}
