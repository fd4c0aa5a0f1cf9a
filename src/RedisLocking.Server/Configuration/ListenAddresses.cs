namespace RedisLocking.Server.Configuration;

/// <summary>Reads the addresses on which the service listens from the standard ASP.NET Core settings.</summary>
internal static class ListenAddresses
{
    /// <summary>The configuration section whose addresses replace all others.</summary>
    public const string Endpoints = "Kestrel:Endpoints";

    /// <summary>Returns the configured addresses, if any. As in ASP.NET Core, endpoints take precedence over URLs, and URLs over ports.</summary>
    public static string[] Read(IConfiguration configuration)
    {
        string[] Split(string key) => configuration[key]?.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
        var endpoints = configuration.GetSection(Endpoints).GetChildren().Select(endpoint => endpoint["Url"]).OfType<string>().ToArray();
        if (endpoints.Length > 0)
            return endpoints;
        if (Split("urls") is { Length: > 0 } urls)
            return urls;
        return [.. Split("http_ports").Select(port => $"http://*:{port}"), .. Split("https_ports").Select(port => $"https://*:{port}")];
    }
}
