namespace RedisLocking.Server.Telemetry;

/// <summary>The meters and the sources of spans that the service exports. The instrumentation of ASP.NET Core adds the spans of requests.</summary>
internal static class MeteredSources
{
    /// <summary>The meter of the process. The others come from the factory of the application.</summary>
    public const string Runtime = "System.Runtime";

    public static readonly string[] Meters =
    [
        "RedisLocking", "RedisLocking.Optimistic", ServiceMetrics.MeterName, "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.RateLimiting", "Microsoft.AspNetCore.Server.Kestrel", Runtime,
    ];

    public static readonly string[] Activities = ["RedisLocking"];
}
