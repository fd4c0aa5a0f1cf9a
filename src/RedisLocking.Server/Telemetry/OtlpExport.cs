using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace RedisLocking.Server.Telemetry;

/// <summary>Exports metrics and traces over OTLP if the OpenTelemetry environment variables specify an endpoint for them.</summary>
internal static class OtlpExport
{
    private const string ServiceName = "redislocking";

    public static void AddOtlpExport(this IServiceCollection services, IConfiguration configuration)
    {
        var metrics = new OtlpSignal("METRICS", configuration);
        var traces = new OtlpSignal("TRACES", configuration);
        if (metrics.IsExported || traces.IsExported)
            Add(services, metrics, traces);
    }

    // This is a separate method, so that the OpenTelemetry assemblies are loaded only if they're used.
    private static void Add(IServiceCollection services, OtlpSignal metrics, OtlpSignal traces)
    {
        // OTEL_SERVICE_NAME is read after the default name, so it takes precedence.
        var telemetry = services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.Clear().AddService(ServiceName).AddTelemetrySdk().AddEnvironmentVariableDetector());
        if (metrics.IsExported)
            telemetry.WithMetrics(provider => provider.AddMeter(TelemetrySources.Meters).AddOtlpExporter(metrics.Configure));
        if (traces.IsExported)
        {
            telemetry.WithTracing(provider => provider
                .AddAspNetCoreInstrumentation(requests => requests.Filter = IsClientRequest)
                .AddSource(TelemetrySources.Activities)
                .AddProcessor(new RedactingSpanProcessor())
                .AddOtlpExporter(traces.Configure));
        }
    }

    // Otherwise, health checks and scrapes would produce most of the spans of an idle service.
    private static bool IsClientRequest(HttpContext context) => context.Request.Path.Value is not ("/healthz" or "/readyz" or "/metrics");
}
