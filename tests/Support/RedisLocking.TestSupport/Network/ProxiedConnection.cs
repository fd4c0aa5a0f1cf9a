using System.Diagnostics;
using System.Net.Sockets;

namespace RedisLocking.TestSupport;

/// <summary>
/// Represents one <see cref="TcpProxy"/> connection. It remains open until the server closes its side, so the server still runs everything that a
/// client sent before disconnecting.
/// </summary>
internal sealed class ProxiedConnection : IDisposable
{
    private static readonly TimeSpan MinTimerDelay = TimeSpan.FromMilliseconds(5);

    private readonly TcpProxy _proxy;
    private readonly Socket _client;
    private readonly Socket _server;
    private readonly IConnectionRewriter? _rewriter;
    private readonly CancellationTokenSource _dropped = new();
    private readonly TrafficGate _freezeGate = new();

    // The trap that a request on this connection has triggered. After that request, no more traffic is forwarded.
    private volatile RequestTrap? _triggeredTrap;
    private volatile bool _isClientCut;
    private bool _awaitsReply;

    public ProxiedConnection(TcpProxy proxy, Socket client, Socket server)
    {
        _proxy = proxy;
        _client = client;
        _server = server;
        _rewriter = proxy.CreateRewriter();
        server.NoDelay = true;
        client.NoDelay = true;
    }

    public TrafficGate Requests { get; } = new();

    public TrafficGate Replies { get; } = new();

    public async Task RunAsync()
    {
        var requests = ForwardUntilClosedAsync(ForwardRequestsAsync);
        await ForwardUntilClosedAsync(ForwardRepliesAsync);
        if (_triggeredTrap is not null)
            Drop();

        CloseSockets();
        await requests;
        _triggeredTrap?.SetDone();
    }

    /// <summary>Resets the connection on both sides, which simulates a host failure.</summary>
    public void Drop()
    {
        // A linger timeout of zero sends a TCP reset instead of closing the connection gracefully.
        _client.Close(timeout: 0);
        _server.Close(timeout: 0);
        _dropped.Cancel();
    }

    /// <summary>Stops forwarding traffic until the connection is dropped.</summary>
    public void Freeze() => _freezeGate.Close();

    /// <summary>Disconnects only the client. Unlike closing the socket, shutting it down preserves unread bytes.</summary>
    public void CutClient()
    {
        _isClientCut = true;
        try
        {
            _client.Shutdown(SocketShutdown.Both);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    public void Dispose()
    {
        CloseSockets();
        _dropped.Dispose();
    }

    private void CloseSockets()
    {
        _client.Dispose();
        _server.Dispose();
    }

    private async Task ForwardRequestsAsync()
    {
        var framer = new RequestFramer();
        var requests = new List<byte[]>();
        var buffer = new byte[16 * 1024];
        while (_triggeredTrap is null)
        {
            var byteCount = await ReadFromClientAsync(buffer);
            if (byteCount == 0)
                break;

            await DelayAsync(_proxy.DelayToServer);
            requests.Clear();
            var forwardCount = TakeUntilTrapped(framer, buffer.AsSpan(0, byteCount), requests);
            var bytes = buffer.AsMemory(0, forwardCount);
            if (_triggeredTrap?.Detained is { } detained)
                await DetainAsync(detained);
            await _proxy.Commands.WaitUntilOpenAsync(_dropped.Token);
            await Requests.WaitUntilOpenAsync(_dropped.Token);
            await _freezeGate.WaitUntilOpenAsync(_dropped.Token);
            Volatile.Write(ref _awaitsReply, true);
            var outgoing = bytes;
            if (_rewriter is not null)
                outgoing = requests.SelectMany(_rewriter.RewriteRequest).ToArray();
            await SendAsync(_server, outgoing);
            _proxy.CountToServer(bytes.Length);
        }

        _server.Shutdown(SocketShutdown.Send);
    }

    private async Task DetainAsync(DetainedRequest detained)
    {
        _client.Close(timeout: 0);
        detained.SetCaught();
        await detained.DeliveryRequested.WaitAsync(_dropped.Token);
    }

    private async Task<int> ReadFromClientAsync(byte[] buffer)
    {
        try
        {
            return await _client.ReceiveAsync(buffer, _dropped.Token);
        }
        catch (SocketException)
        {
            return 0; // Treat a connection reset like a graceful close.
        }
    }

    // Returns the number of bytes to forward, and adds the complete requests to the list. Stops after a request that triggers the trap.
    private int TakeUntilTrapped(RequestFramer framer, ReadOnlySpan<byte> bytes, List<byte[]> requests)
    {
        var end = 0;
        while (end < bytes.Length)
        {
            var (taken, request) = framer.Take(bytes[end..]);
            end += taken;
            if (request is null)
                continue;

            requests.Add(request);
            _proxy.OnRequest(request);
            if (_proxy.Trap is { } trap && trap.TryTrigger(request))
            {
                _triggeredTrap = trap;
                break;
            }
        }

        return end;
    }

    private async Task ForwardRepliesAsync()
    {
        var buffer = new byte[16 * 1024];
        while (true)
        {
            var byteCount = await _server.ReceiveAsync(buffer, _dropped.Token);
            if (byteCount == 0)
                return;

            await DelayAsync(_proxy.DelayToClient);
            await _proxy.Replies.WaitUntilOpenAsync(_dropped.Token);
            await Replies.WaitUntilOpenAsync(_dropped.Token);
            await _freezeGate.WaitUntilOpenAsync(_dropped.Token);
            if (_triggeredTrap is not null || _isClientCut)
                continue;

            var isFirstReply = Interlocked.Exchange(ref _awaitsReply, false);
            if (isFirstReply)
                _proxy.CountRoundTrip();

            ReadOnlyMemory<byte> bytes = buffer.AsMemory(0, byteCount);
            if (_rewriter is not null)
                bytes = _rewriter.RewriteReplies(bytes);
            await SendAsync(_client, bytes);
            _proxy.CountToClient(byteCount);
        }
    }

    private async Task SendAsync(Socket socket, ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var sent = await socket.SendAsync(bytes, _dropped.Token);
            bytes = bytes[sent..];
        }
    }

    // Spin for short delays. Timers have a resolution of one millisecond, which could double the simulated latency.
    private async ValueTask DelayAsync(TimeSpan delay)
    {
        if (delay >= MinTimerDelay)
        {
            await Task.Delay(delay, _dropped.Token);
            return;
        }

        var started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < delay)
            Thread.Yield();
    }

    private static async Task ForwardUntilClosedAsync(Func<Task> forward)
    {
        try
        {
            await forward();
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // Forwarding stops when either side disconnects or the connection is dropped.
        }
    }
}
