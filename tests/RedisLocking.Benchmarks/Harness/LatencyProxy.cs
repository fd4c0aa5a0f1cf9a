using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Adds latency to each round trip to a local server. Only requests are delayed, which clients can't distinguish from half the delay in each
/// direction. Unlike the test proxy, it keeps reading during a delay, so calls overlap as on a real network. It uses no thread pool threads.
/// </summary>
internal sealed class LatencyProxy : IDisposable
{
    private const int BufferSize = 16 * 1024;

    private readonly DelayLine<(Socket To, byte[] Buffer, int Length)> _toServer;
    private readonly Socket _listener = CreateSocket();
    private readonly ConcurrentBag<Socket> _sockets = [];
    private readonly ConcurrentBag<Thread> _readers = [];
    private readonly Thread _accepting;
    private long _delayedChunks;

    private LatencyProxy(int serverPort, TimeSpan latency)
    {
        _toServer = new(latency, Deliver);
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        Port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _accepting = StartThread(() => Accept(serverPort));
    }

    public int Port { get; }

    /// <summary>Gets the proxy's endpoint as <c>127.0.0.1:port</c>.</summary>
    public string Endpoint => $"{IPAddress.Loopback}:{Port}";

    /// <summary>Gets the number of chunks that clients have sent. A client that sends small requests one at a time sends one per round trip.</summary>
    public long DelayedChunks => Interlocked.Read(ref _delayedChunks);

    public static bool IsLocal(string endpoint) => endpoint[..endpoint.LastIndexOf(':')] is "localhost" or "127.0.0.1";

    /// <summary>Starts the proxy for a server on a loopback port.</summary>
    public static LatencyProxy Start(int serverPort, TimeSpan latency) => new(serverPort, latency);

    /// <summary>Starts the proxy. Returns null for a remote server, which already has network latency.</summary>
    public static LatencyProxy? TryStart(string endpoint, TimeSpan latency)
    {
        if (!IsLocal(endpoint))
            return null;

        var port = int.Parse(endpoint[(endpoint.LastIndexOf(':') + 1)..]);
        return Start(port, latency);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _accepting.Join();
        foreach (var socket in _sockets)
            socket.Dispose();
        foreach (var reader in _readers)
            reader.Join();
        _toServer.Dispose();
    }

    private void Accept(int serverPort)
    {
        while (true)
        {
            var client = _listener.Accept();
            var server = CreateSocket();
            _sockets.Add(client);
            _sockets.Add(server);
            client.NoDelay = true;
            server.Connect(IPAddress.Loopback, serverPort);
            _readers.Add(StartThread(() => ForwardWithDelay(client, server)));
            _readers.Add(StartThread(() => ForwardImmediately(server, client)));
        }
    }

    private void ForwardWithDelay(Socket source, Socket destination) => Read(source, (buffer, length) =>
    {
        Interlocked.Increment(ref _delayedChunks);
        _toServer.Add((destination, buffer, length));
    });

    private static void ForwardImmediately(Socket source, Socket destination) => Read(source, (buffer, length) => Deliver((destination, buffer, length)));

    // The last chunk is empty, which forwards the end of the stream.
    private static void Read(Socket from, Action<byte[], int> forward)
    {
        int length;
        do
        {
            var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
            length = from.Receive(buffer, SocketFlags.None, out _);
            forward(buffer, length);
        }
        while (length > 0);
    }

    private static void Deliver((Socket To, byte[] Buffer, int Length) chunk)
    {
        try
        {
            if (chunk.Length == 0)
                chunk.To.Shutdown(SocketShutdown.Send);
            else
                chunk.To.Send(chunk.Buffer.AsSpan(0, chunk.Length));
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The receiver has disconnected. Other connections are unaffected.
        }

        ArrayPool<byte>.Shared.Return(chunk.Buffer);
    }

    private static Socket CreateSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private static Thread StartThread(Action untilClosed)
    {
        var thread = new Thread(() =>
        {
            try
            {
                untilClosed();
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                // Dispose stops the threads by closing their sockets.
            }
        });
        thread.IsBackground = true;
        thread.Start();
        return thread;
    }
}
