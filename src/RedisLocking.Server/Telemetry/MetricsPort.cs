using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Settings;

namespace RedisLocking.Server.Telemetry;

/// <summary>Serves <c>/metrics</c> on a dedicated port, <c>Metrics:Port</c>. That port serves nothing else, and no other port serves metrics.</summary>
internal static class MetricsPort
{
    public const string Section = "Metrics";

    private const string PortKey = "Port";
    private const string AddressKey = "Address";

    // The address on which ASP.NET Core listens if none is configured.
    private const string DefaultServiceAddress = "http://localhost:5000";

    public static IReadOnlyList<SettingDefinition> Settings { get; } = [new(PortKey, typeof(int)), new(AddressKey, typeof(string))];

    /// <summary>Returns the configured port, or null if there is none.</summary>
    /// <exception cref="OptionsValidationException">The value is not a port.</exception>
    public static int? FindPort(IConfiguration configuration)
    {
        var name = $"{Section}:{PortKey}";
        var text = configuration[name]?.Trim();
        if (string.IsNullOrEmpty(text))
            return null;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= IPEndPoint.MaxPort)
            return port;
        throw new OptionsValidationException(name, typeof(MetricsPort), [$"{name} must be from 1 to 65535, or not set; it is '{text}'."]);
    }

    /// <summary>Adds the port to the configured addresses. Calling Kestrel's <c>Listen</c> would replace them.</summary>
    /// <exception cref="OptionsValidationException"><c>Metrics:Address</c> is not an address.</exception>
    public static void ListenOn(this WebApplicationBuilder builder, int port)
    {
        var host = FindHost(builder.Configuration) ?? "*";
        var metricsAddress = $"http://{host}:{port}";

        // Kestrel ignores the URLs if endpoints are configured, so the port must then be an endpoint too.
        if (builder.Configuration.GetSection(ListenAddresses.Endpoints).Exists())
        {
            builder.Configuration[$"{ListenAddresses.Endpoints}:Metrics:Url"] = metricsAddress;
            return;
        }

        var serviceAddresses = ListenAddresses.Read(builder.Configuration).DefaultIfEmpty(DefaultServiceAddress);
        builder.WebHost.UseUrls([.. serviceAddresses, metricsAddress]);
    }

    /// <summary>Handles all requests on the metrics port. Call it first, because metrics need no other middleware.</summary>
    public static void UseMetrics(this WebApplication app, int port)
    {
        app.MapWhen(context => context.Connection.LocalPort == port, metrics => metrics.Run(HandleScrapeAsync));
        if (ListensMoreWidelyThanService(app.Configuration, port))
            app.Logger.MetricsOnAllAddresses(port);

        // Create the listener now, so that it collects measurements from startup instead of from the first scrape.
        app.Services.GetRequiredService<MetricListener>();
    }

    /// <summary>Determines whether the metrics port listens on all addresses by default, although the service listens only on specific ones.</summary>
    public static bool ListensMoreWidelyThanService(IConfiguration configuration, int port) =>
        FindHost(configuration) is null
        && ListenAddresses.Read(configuration)
            .Select(BindingAddress.Parse)
            .Where(address => address.Port != port)
            .All(IsSpecificAddress);

    private static bool IsSpecificAddress(BindingAddress address)
    {
        if (address.IsUnixPipe || address.IsNamedPipe)
            return true;
        if (IPAddress.TryParse(address.Host, out var ip))
            return !ip.Equals(IPAddress.Any) && !ip.Equals(IPAddress.IPv6Any);

        // For any host name other than localhost, Kestrel listens on all addresses.
        return address.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>
    /// Returns <c>Metrics:Address</c> as the host of a URL, or null if it isn't set. Host names other than localhost are rejected, because Kestrel would
    /// listen on all addresses.
    /// </summary>
    private static string? FindHost(IConfiguration configuration)
    {
        var name = $"{Section}:{AddressKey}";
        var text = configuration[name]?.Trim().ToLowerInvariant();
        if (string.IsNullOrEmpty(text))
            return null;
        if (text is "*" or "localhost")
            return text;

        // TryParse also accepts an IPv6 address with a port, and abbreviated IPv4 addresses such as 127.1. Both are rejected.
        if (IPAddress.TryParse(text, out var ip))
        {
            if (ip.AddressFamily == AddressFamily.InterNetworkV6 && !text.Contains("]:"))
                return $"[{ip}]";
            if (ip.ToString() == text)
                return text;
        }

        throw new OptionsValidationException(name, typeof(MetricsPort), [$"{name} must be an IP address, localhost or *; it is '{text}'."]);
    }

    private static Task HandleScrapeAsync(HttpContext context)
    {
        // Exclude scrapes from the HTTP request metrics.
        if (context.Features.Get<IHttpMetricsTagsFeature>() is { } tagsFeature)
            tagsFeature.MetricsDisabled = true;
        if (context.Request.Path != "/metrics" || !HttpMethods.IsGet(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        context.Response.ContentType = PrometheusText.ContentType;
        var metrics = context.RequestServices.GetRequiredService<MetricListener>().Collect();
        return context.Response.WriteAsync(PrometheusText.Write(metrics), context.RequestAborted);
    }
}
