using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace DuplicateRegistrations.Processes;

/// <summary>Runs a dedicated redis-server on a loopback port, without persistence.</summary>
internal sealed class PrivateRedis : IAsyncDisposable
{
    private const int MaxAttempts = 3;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private readonly ChildProcess _server;

    private PrivateRedis(ChildProcess server, string endpoint)
    {
        _server = server;
        Endpoint = endpoint;
    }

    public string Endpoint { get; }

    /// <summary>Returns the path of redis-server, or null if it isn't on the PATH.</summary>
    public static string? FindProgram() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? "redis-server.exe" : "redis-server"))
        .FirstOrDefault(File.Exists);

    public static async Task<PrivateRedis> StartAsync(string program, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await StartOnceAsync(program, FindFreePort(), cancellationToken);
            }
            catch (ChildFailedException) when (attempt < MaxAttempts)
            {
                // Another process might have bound the port after it was selected.
                continue;
            }
        }
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static async Task<PrivateRedis> StartOnceAsync(string program, int port, CancellationToken cancellationToken)
    {
        var ready = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] arguments =
            ["--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"];
        var server = ChildProcess.Start(program, arguments, Path.GetTempPath(), line =>
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
                ready.TrySetResult($"127.0.0.1:{port}");
        });

        try
        {
            var endpoint = await server.WhenReadyAsync(ready.Task, StartTimeout, cancellationToken);
            return new PrivateRedis(server, endpoint);
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
