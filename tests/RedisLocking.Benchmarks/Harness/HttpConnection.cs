using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Implements a minimal HTTP connection that sends one request at a time. A full HTTP client would use as much CPU as the service, and would
/// distort the results.
/// </summary>
internal sealed class HttpConnection : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _buffer = new byte[16 * 1024];
    private readonly string _host;
    private int _length;

    private HttpConnection(string host) => _host = host;

    /// <summary>Gets the headers and body of the last response. The next request overwrites them.</summary>
    public ReadOnlySpan<byte> LastResponse => _buffer.AsSpan(0, _length);

    public static async Task<HttpConnection> OpenAsync(Uri address)
    {
        var connection = new HttpConnection(address.Authority);
        await connection._socket.ConnectAsync(address.Host, address.Port);
        return connection;
    }

    /// <summary>Sends a request and reads its response.</summary>
    public async Task<ParsedResponse> SendAsync(string method, string path, string json = "", string? idempotencyKey = null)
    {
        var contentTypeHeader = json.Length == 0 ? "" : "Content-Type: application/json\r\n";
        var keyHeader = idempotencyKey is null ? "" : $"Idempotency-Key: {idempotencyKey}\r\n";
        var request = string.Create(
            CultureInfo.InvariantCulture,
            $"{method} {path} HTTP/1.1\r\nHost: {_host}\r\n{contentTypeHeader}{keyHeader}Content-Length: {json.Length}\r\n\r\n{json}");
        await _socket.SendAsync(Encoding.ASCII.GetBytes(request));

        _length = 0;
        while (true)
        {
            var bytesReceived = await _socket.ReceiveAsync(_buffer.AsMemory(_length));
            if (bytesReceived == 0)
                throw new IOException("The server closed the connection.");
            _length += bytesReceived;
            if (ParsedResponse.TryRead(LastResponse, out var response))
                return response;
        }
    }

    public void Dispose() => _socket.Dispose();
}
