using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Garnet;

namespace DuplicateRegistrations.Processes;

/// <summary>Runs Microsoft Garnet in this process, for machines without redis-server. It listens on a loopback port and persists nothing.</summary>
internal sealed class EmbeddedGarnet : IAsyncDisposable
{
    private readonly GarnetServer _server;

    private EmbeddedGarnet(GarnetServer server, string endpoint)
    {
        _server = server;
        Endpoint = endpoint;
    }

    public string Endpoint { get; }

    public static EmbeddedGarnet Start()
    {
        var port = FindFreePort();
        var server = new GarnetServer(
        [
            "--bind", "127.0.0.1", "--port", port.ToString(CultureInfo.InvariantCulture),
            "--lua", "--lua-transaction-mode", // Without transaction mode, scripts aren't atomic, and two callers could hold a lock.
            "--memory", "64m", "--page", "1m", "--index", "1m",
            "-q", "--disable-console-logger",
        ]);
        server.Start();
        return new EmbeddedGarnet(server, $"127.0.0.1:{port}");
    }

    public ValueTask DisposeAsync()
    {
        _server.Dispose();
        return ValueTask.CompletedTask;
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
