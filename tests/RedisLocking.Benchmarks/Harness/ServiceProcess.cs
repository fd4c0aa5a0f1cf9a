using System.Collections.Concurrent;
using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Runs the lock service as a separate process, with one HTTP connection per client.</summary>
internal sealed class ServiceProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Uri _address;
    private readonly ConcurrentDictionary<int, HttpConnection> _connections = new();

    private ServiceProcess(Process process, string address)
    {
        _process = process;
        _address = new Uri(address);
    }

    /// <summary>Returns the <c>dotnet</c> arguments that run the service with anonymous access and a rate limit that no benchmark reaches.</summary>
    public static string[] GetArguments(string redis) =>
    [
        Path.Combine(AppContext.BaseDirectory, "RedisLocking.Server.dll"),
        "--Service:AllowAnonymous=true",
        "--Service:RequestsPerSecond=1000000",
        $"--Redis:ConnectionString={redis}",
    ];

    /// <summary>Starts the service for a Redis endpoint, and waits until it's listening.</summary>
    public static async Task<ServiceProcess> StartAsync(string redis, string keyPrefix)
    {
        string[] arguments =
        [
            .. GetArguments(redis),
            "--urls",
            "http://127.0.0.1:0",
            $"--Redis:KeyPrefix={keyPrefix}",
            "--Logging:LogLevel:Default=Warning",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information",
        ];
        var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            const string marker = "Now listening on: ";
            var index = line.IndexOf(marker, StringComparison.Ordinal);
            if (index >= 0)
            {
                // Drain the remaining output, so that the service never blocks on a full pipe.
                _ = process.StandardOutput.ReadToEndAsync();
                return new ServiceProcess(process, line[(index + marker.Length)..]);
            }
        }

        throw new InvalidOperationException("The lock service exited before it started listening.");
    }

    /// <summary>Acquires and releases a lock for a client. If <paramref name="waits"/> is true, the request waits up to one minute.</summary>
    public async Task AcquireAndReleaseAsync(int client, string name, bool waits)
    {
        var connection = await ConnectAsync(client);
        var acquired = await connection.SendAsync("POST", $"/v1/locks/{name}", waits ? """{"wait":"60s"}""" : "");
        if (acquired.Location is not { } lease)
            throw new InvalidOperationException($"The lock service returned {acquired.Status} for an acquire request.");
        var released = await connection.SendAsync("DELETE", lease);
        if (released.Status != 204)
            throw new InvalidOperationException($"The lock service returned {released.Status} for a release request.");
    }

    /// <summary>Sends two health check requests, which measure the HTTP overhead alone.</summary>
    public async Task SendTwoHealthChecksAsync(int client)
    {
        var connection = await ConnectAsync(client);
        for (var request = 0; request < 2; request++)
        {
            var response = await connection.SendAsync("GET", "/healthz");
            if (response.Status != 200)
                throw new InvalidOperationException($"The lock service returned {response.Status} for a health check.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private async ValueTask<HttpConnection> ConnectAsync(int client)
    {
        if (!_connections.TryGetValue(client, out var connection))
        {
            connection = await HttpConnection.OpenAsync(_address);
            _connections[client] = connection;
        }
        return connection;
    }
}
