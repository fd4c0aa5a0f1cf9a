namespace RedisLocking.Server.Telemetry;

/// <summary>The meters and the sources of spans that the service exports. The instrumentation of ASP.NET Core adds the spans of requests.</summary>
internal static class MeteredSources
{
    public static readonly string[] Meters =
    [
        "RedisLocking", "RedisLocking.Optimistic", ServiceMetrics.MeterName, "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.RateLimiting", "Microsoft.AspNetCore.Server.Kestrel", "System.Runtime",
    ];

    public static readonly string[] Activities = ["RedisLocking"];
}
