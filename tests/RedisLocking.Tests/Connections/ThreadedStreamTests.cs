using System.Net;
using System.Net.Sockets;
using RedisLocking.Connections;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests the stream through which a library-managed client reads and writes.</summary>
[Tier.Unit]
public sealed class ThreadedStreamTests : IAsyncLifetime
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private Socket _server = null!;

    public async ValueTask InitializeAsync()
    {
        _listener.Start();
        var accepting = _listener.AcceptSocketAsync();
        await _client.ConnectAsync(_listener.LocalEndpoint);
        _server = await accepting;
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        _server.Dispose();
        _listener.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Read_continuations_run_outside_the_thread_pool()
    {
        await using var stream = new ThreadedStream(_client);
        await _server.SendAsync(new byte[] { 1, 2, 3 });

        (await Task.Run(() => ReadAsync(stream, 3)).WithTestTimeout()).ShouldBe([(1, false), (2, false), (3, false)]);
    }

    [Fact]
    public async Task Read_returns_zero_after_the_peer_closes_and_throws_after_disposal()
    {
        var stream = new ThreadedStream(_client);
        var buffer = new byte[1];
        var pendingRead = stream.ReadAsync(buffer).AsTask();
        _server.Shutdown(SocketShutdown.Send);
        (await pendingRead.WithTestTimeout()).ShouldBe(0);

        await stream.DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(() => stream.ReadAsync(buffer).AsTask().WithTestTimeout());
    }

    [Fact]
    public async Task Disposing_the_stream_fails_a_pending_read()
    {
        var stream = new ThreadedStream(_client);
        var waiting = stream.ReadAsync(new byte[1]).AsTask();

        await stream.DisposeAsync();

        await Should.ThrowAsync<Exception>(() => waiting.WithTestTimeout());
        waiting.IsFaulted.ShouldBeTrue();
    }

    [Fact]
    public async Task Stream_callback_runs_once_at_the_first_synchronous_write()
    {
        var callCount = 0;
        var stream = new ThreadedStream(_client, () => callCount++);
        await stream.WriteAsync(new byte[] { 1 });
        callCount.ShouldBe(0);

        stream.Write([2]);
        stream.Write([3]);
        await stream.DisposeAsync();

        callCount.ShouldBe(1);
    }

    private static async Task<List<(int Value, bool OnPool)>> ReadAsync(ThreadedStream stream, int count)
    {
        var results = new List<(int, bool)>();
        var buffer = new byte[1];
        while (results.Count < count)
        {
            (await stream.ReadAsync(buffer).ConfigureAwait(false)).ShouldBe(1);
            results.Add((buffer[0], Thread.CurrentThread.IsThreadPoolThread));
        }

        return results;
    }
}
