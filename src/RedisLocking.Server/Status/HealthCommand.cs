using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using RedisLocking.Server.Configuration;

namespace RedisLocking.Server.Status;

/// <summary>
/// Implements the <c>healthcheck</c> argument, which checks whether the running service is alive. It lets a container image without an HTTP client have a
/// health check.
/// </summary>
internal static class HealthCommand
{
    private const string DefaultAddress = "http://*:8080";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Checks the service at the address in its environment variables.</summary>
    /// <returns>0 if the service is alive, and otherwise 1.</returns>
    public static Task<int> RunAsync()
    {
        var configuration = new ConfigurationBuilder().AddEnvironmentVariables("ASPNETCORE_").AddEnvironmentVariables().Build();
        return CheckAsync(GetHealthUri(configuration));
    }

    /// <summary>Returns the URL of the health check on this machine, without TLS if possible.</summary>
    public static Uri GetHealthUri(IConfiguration configuration)
    {
        var addresses = ListenAddresses.Read(configuration)
            .Select(BindingAddress.Parse)
            .Where(address => !address.IsUnixPipe && !address.IsNamedPipe)
            .DefaultIfEmpty(BindingAddress.Parse(DefaultAddress))
            .ToList();
        var address = addresses.Find(address => address.Scheme == Uri.UriSchemeHttp) ?? addresses[0];
        var isWildcard = address.Host is "*" or "+" or "0.0.0.0" or "[::]";
        var host = isWildcard ? "localhost" : address.Host;
        return new Uri($"{address.Scheme}://{host}:{address.Port}/healthz");
    }

    /// <summary>Checks the service at the given URL.</summary>
    /// <returns>0 if the service is alive, and otherwise 1.</returns>
    [SuppressMessage("Security", "CA5359", Justification = "The certificate is issued for the name that clients use, and the request contains no secret.")]
    public static async Task<int> CheckAsync(Uri healthUri)
    {
        using var handler = new SocketsHttpHandler
        {
            // The service is on this machine, which a proxy from HTTP_PROXY cannot reach.
            UseProxy = false,
            SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true },
        };
        using var http = new HttpClient(handler) { Timeout = RequestTimeout };
        try
        {
            using var response = await http.GetAsync(healthUri);
            return response.IsSuccessStatusCode ? 0 : 1;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"The service did not respond at {healthUri}: {exception.Message}");
            return 1;
        }
    }
}
