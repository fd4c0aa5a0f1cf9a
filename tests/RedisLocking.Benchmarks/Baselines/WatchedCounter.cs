using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace RedisLocking.Benchmarks.Baselines;

/// <summary>
/// Increments a counter without a script, in two round trips: <c>WATCH</c> and <c>GET</c>, then <c>MULTI</c>, <c>SET</c> and <c>EXEC</c>. A
/// watch belongs to a connection, so each worker needs its own instance.
/// </summary>
internal sealed class WatchedCounter : IAsyncDisposable
{
    private readonly NetworkStream _stream;
    private readonly StreamReader _reader;
    private readonly string _key;

    private WatchedCounter(NetworkStream stream, string key)
    {
        _stream = stream;
        _reader = new StreamReader(stream, Encoding.ASCII);
        _key = key;
    }

    public static async Task<WatchedCounter> ConnectAsync(string endpoint, string key)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPEndPoint.Parse(endpoint));
        return new WatchedCounter(new NetworkStream(socket, ownsSocket: true), key);
    }

    /// <summary>Increments the counter. Returns false if another client changed it concurrently.</summary>
    public async Task<bool> TryIncrementAsync()
    {
        await SendAsync(["WATCH", _key], ["GET", _key]);
        await ExpectReplyAsync("+OK");

        // GET replies with a length line and a value line, such as "$2" and "42", or only with "$-1" if the key doesn't exist.
        var lengthLine = await _reader.ReadLineAsync();
        var keyExists = lengthLine != "$-1";
        var valueLine = keyExists ? await _reader.ReadLineAsync() : "0";
        var value = int.Parse(valueLine!, CultureInfo.InvariantCulture);

        await SendAsync(["MULTI"], ["SET", _key, (value + 1).ToString(CultureInfo.InvariantCulture)], ["EXEC"]);
        await ExpectReplyAsync("+OK");
        await ExpectReplyAsync("+QUEUED");

        // EXEC replies with an array of one result ("*1"), or with a null array if the watched key has changed.
        var execReply = await _reader.ReadLineAsync();
        if (execReply != "*1")
            return false;
        await ExpectReplyAsync("+OK");
        return true;
    }

    public ValueTask DisposeAsync()
    {
        _reader.Dispose();
        return _stream.DisposeAsync();
    }

    private async Task SendAsync(params string[][] commands)
    {
        var text = new StringBuilder();
        foreach (var command in commands)
        {
            text.Append(CultureInfo.InvariantCulture, $"*{command.Length}\r\n");
            foreach (var argument in command)
                text.Append(CultureInfo.InvariantCulture, $"${argument.Length}\r\n{argument}\r\n");
        }

        await _stream.WriteAsync(Encoding.ASCII.GetBytes(text.ToString()));
    }

    private async Task ExpectReplyAsync(string expected)
    {
        var line = await _reader.ReadLineAsync();
        if (line != expected)
            throw new InvalidOperationException($"Redis replied '{line}' instead of '{expected}'.");
    }
}
