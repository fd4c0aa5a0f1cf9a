using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>
/// Adds latency to all connections of a Redis client, without limiting their bandwidth. It's an HTTP tunnel, so that it also applies to the addresses
/// that the client discovers through Sentinels or a Cluster.
/// </summary>
internal sealed class DistantNetwork : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, port: 0);
    private readonly TimeSpan _oneWayDelay;

    public DistantNetwork(TimeSpan roundTrip)
    {
        _oneWayDelay = roundTrip / 2;
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>Returns a connection string that uses this network. Without latency, the client connects directly.</summary>
    public string Apply(string connectionString) =>
        _oneWayDelay == TimeSpan.Zero ? connectionString : $"{connectionString},tunnel=http:{_listener.LocalEndpoint}";

    /// <summary>Stops accepting connections. An open connection is closed when its client or server closes it.</summary>
    public void Dispose() => _listener.Dispose();

    /// <summary>Reads a request such as <c>CONNECT 127.0.0.1:6379 HTTP/1.1</c>. The client sends no other data until it has the response.</summary>
    private static async Task<int> ReadServerPortAsync(Stream client)
    {
        using var reader = new StreamReader(client, leaveOpen: true);
        var requestLine = await reader.ReadLineAsync() ?? throw new EndOfStreamException();
        string? header;
        do
            header = await reader.ReadLineAsync();
        while (!string.IsNullOrEmpty(header));
        return IPEndPoint.Parse(requestLine.Split(' ')[1]).Port;
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = TunnelAsync(await _listener.AcceptTcpClientAsync());
    }

    // Any failure, such as a stopped server, closes both connections.
    private async Task TunnelAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, await ReadServerPortAsync(client.GetStream()));
        await client.GetStream().WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        await Task.WhenAny(ForwardAsync(client.GetStream(), server.GetStream()), ForwardAsync(server.GetStream(), client.GetStream()));
    }

    private async Task ForwardAsync(Stream source, Stream destination)
    {
        var packets = Channel.CreateUnbounded<Packet>();
        _ = ReceiveAsync(source, packets.Writer);
        await foreach (var packet in packets.Reader.ReadAllAsync())
        {
            await packet.Arrival;
            await destination.WriteAsync(packet.Bytes);
        }
    }

    private async Task ReceiveAsync(Stream source, ChannelWriter<Packet> packets)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (true)
            {
                var byteCount = await source.ReadAsync(buffer);
                if (byteCount == 0)
                    return;
                await packets.WriteAsync(new Packet(buffer[..byteCount], Task.Delay(_oneWayDelay)));
            }
        }
        finally
        {
            packets.Complete();
        }
    }

    private sealed record Packet(byte[] Bytes, Task Arrival);
}
