namespace RedisLocking.Server.Telemetry;

/// <summary>Lists the meters and activity sources that the service exports. The ASP.NET Core instrumentation adds the request spans.</summary>
internal static class TelemetrySources
{
    /// <summary>The process-wide runtime meter. The other meters come from the application's meter factory.</summary>
    public const string RuntimeMeter = "System.Runtime";

    public static readonly string[] Meters =
    [
        "RedisLocking", "RedisLocking.Optimistic", ServiceMetrics.MeterName, "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.RateLimiting",
        "Microsoft.AspNetCore.Server.Kestrel", RuntimeMeter,
    ];

    public static readonly string[] Activities = ["RedisLocking"];
}
