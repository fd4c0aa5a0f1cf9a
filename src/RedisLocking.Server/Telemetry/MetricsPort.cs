using System.Globalization;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Settings;

namespace RedisLocking.Server.Telemetry;

/// <summary>Serves <c>/metrics</c> on its own port, <c>Metrics:Port</c>. This port serves nothing else, and the other ports do not serve metrics.</summary>
internal static class MetricsPort
{
    public const string Section = "Metrics";

    public static readonly KnownSetting Setting = new("Port", typeof(int));

    private const string FrameworkDefault = "http://localhost:5000";

    /// <summary>The port. Null if there is none.</summary>
    /// <exception cref="OptionsValidationException">The value is not a port.</exception>
    public static int? Of(IConfiguration configuration)
    {
        var name = $"{Section}:{Setting.Name}";
        if (configuration[name]?.Trim() is not { Length: > 0 } text)
            return null;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= 65_535
            ? port
            : throw new OptionsValidationException(name, typeof(MetricsPort), [$"{name} must be from 1 to 65535, or not set; it is '{text}'."]);
    }

    /// <summary>Adds the port to the configured addresses. An address that is added in code would replace them.</summary>
    public static void ListenOn(this WebApplicationBuilder builder, int port)
    {
        var address = $"http://*:{port}";
        if (builder.Configuration.GetSection(ListenAddresses.Endpoints).Exists())
            builder.Configuration[$"{ListenAddresses.Endpoints}:Metrics:Url"] = address;
        else
            builder.WebHost.UseUrls([.. ListenAddresses.Of(builder.Configuration).DefaultIfEmpty(FrameworkDefault), address]);
    }

    /// <summary>Answers all requests on this port. Call it first, because metrics need no other middleware.</summary>
    public static void UseMetrics(this WebApplication app, int port)
    {
        app.MapWhen(context => context.Connection.LocalPort == port, metrics => metrics.Run(AnswerAsync));

        // Created now, so that it collects from the start and not from the first request.
        app.Services.GetRequiredService<MetricListener>();
    }

    private static Task AnswerAsync(HttpContext context)
    {
        // A scrape is not a request of a client.
        if (context.Features.Get<IHttpMetricsTagsFeature>() is { } measured)
            measured.MetricsDisabled = true;
        if (context.Request.Path != "/metrics" || !HttpMethods.IsGet(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        context.Response.ContentType = PrometheusText.ContentType;
        return context.Response.WriteAsync(PrometheusText.Write(context.RequestServices.GetRequiredService<MetricListener>().Collect()), context.RequestAborted);
    }
}
