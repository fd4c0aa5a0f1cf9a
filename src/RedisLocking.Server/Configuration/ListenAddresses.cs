namespace RedisLocking.Server.Configuration;

/// <summary>Reads the addresses on which the service listens from the standard ASP.NET Core settings.</summary>
internal static class ListenAddresses
{
    /// <summary>The configuration section whose addresses replace all others.</summary>
    public const string Endpoints = "Kestrel:Endpoints";

    /// <summary>Returns the configured addresses, if any. As in ASP.NET Core, endpoints take precedence over URLs, and URLs over ports.</summary>
    public static string[] Read(IConfiguration configuration)
    {
        var endpoints = configuration.GetSection(Endpoints).GetChildren()
            .Select(endpoint => endpoint["Url"])
            .OfType<string>()
            .ToArray();
        if (endpoints.Length > 0)
            return endpoints;

        var urls = ReadList(configuration, "urls");
        if (urls.Length > 0)
            return urls;

        var httpUrls = ReadList(configuration, "http_ports").Select(port => $"http://*:{port}");
        var httpsUrls = ReadList(configuration, "https_ports").Select(port => $"https://*:{port}");
        return [.. httpUrls, .. httpsUrls];
    }

    // Reads a semicolon-separated setting, such as "8080;8081".
    private static string[] ReadList(IConfiguration configuration, string key) =>
        configuration[key]?.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
}
