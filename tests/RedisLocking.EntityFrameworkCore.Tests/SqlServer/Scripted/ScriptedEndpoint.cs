using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>Accepts SqlClient connections on loopback, and records their requests. It executes no SQL: by default, every command returns one row.</summary>
internal sealed class ScriptedEndpoint : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentQueue<Task> _connections = [];
    private readonly ConcurrentQueue<TdsRequest> _requests = [];
    private readonly ConcurrentDictionary<string, Func<TdsRequest, byte[]>> _script = [];
    private readonly Task _accepting;

    public ScriptedEndpoint()
    {
        _listener.Start();

        // The unique name selects a separate connection pool, even if a previous endpoint had the same port.
        ConnectionString = $"Server=tcp:127.0.0.1,{((IPEndPoint)_listener.LocalEndpoint).Port};Database=shop;User ID=test;Password=test;Encrypt=false;"
            + $"Connect Timeout=60;Application Name={Guid.NewGuid():N}";
        _accepting = Task.Run(AcceptAsync);
    }

    public string ConnectionString { get; }

    public int ConnectionCount => _connections.Count;

    /// <summary>Gets the commands and transaction requests in the order of their arrival.</summary>
    public IReadOnlyCollection<TdsRequest> Requests => _requests;

    /// <summary>Gets the <see cref="TdsRequest.Step"/> of each request, separated by spaces.</summary>
    public string Steps => string.Join(' ', _requests.Select(request => request.Step));

    /// <summary>Sets the reply to all later requests of a step. An empty reply sends nothing, like a statement that waits for a lock.</summary>
    public void Reply(string step, byte[] reply) => _script[step] = _ => reply;

    /// <summary>Sets the reply to only the next request of a step.</summary>
    public void ReplyOnce(string step, byte[] reply) => _script[step] = _ =>
    {
        _script[step] = GetDefaultReply;
        return reply;
    };

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        await Task.WhenAll(_connections);
        _stopping.Dispose();
    }

    private static byte[] GetDefaultReply(TdsRequest request) => request.Step switch
    {
        "begin" => TdsReply.Begun,
        "commit" => TdsReply.Committed,
        "rollback" => TdsReply.RolledBack,
        "find-newer" => TdsReply.NoRow,
        _ => TdsReply.OneRow,
    };

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            var socket = await _listener.AcceptSocketAsync(_stopping.Token);
            _connections.Enqueue(ServeAsync(socket));
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            while (true)
            {
                var request = await TdsRequest.ReadAsync(stream, _stopping.Token);
                var reply = Handle(request);
                if (reply.Length > 0)
                    await WriteAsync(stream, request.ResetsSession ? [.. TdsReply.Reset, .. reply] : reply);
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The client has disconnected, or the test has completed.
        }
    }

    private byte[] Handle(TdsRequest request)
    {
        switch (request.Type)
        {
            case TdsRequestType.PreLogin:
                return TdsReply.PreLogin;
            case TdsRequestType.Login:
                return TdsReply.Login;
            case TdsRequestType.Cancel:
                return TdsReply.Canceled;
            default:
                _requests.Enqueue(request);
                var getReply = _script.GetValueOrDefault(request.Step, GetDefaultReply);
                return getReply(request);
        }
    }

    // The header specifies a reply (4) in a single packet (1), followed by its big-endian length.
    private async Task WriteAsync(NetworkStream stream, byte[] reply)
    {
        var length = TdsRequest.HeaderLength + reply.Length;
        byte[] packet = [4, 1, (byte)(length >> 8), (byte)length, 0, 0, 1, 0, .. reply];
        await stream.WriteAsync(packet, _stopping.Token);
    }
}
