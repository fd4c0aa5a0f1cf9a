using System.Net.Sockets;
using System.Text;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Hosting;

/// <summary>A client that sends the headers of a request and then stops sending and receiving, like a paused process.</summary>
internal sealed class StalledClient : IDisposable
{
    private readonly TcpClient _client = new() { ReceiveBufferSize = 4096 };

    /// <summary>Sends the headers, and returns after the service has started to respond.</summary>
    /// <param name="service">The service.</param>
    /// <param name="request">The method and path.</param>
    /// <param name="headers">Complete header lines.</param>
    public static async Task<StalledClient> StartAsync(TestService service, string request, params string[] headers)
    {
        var stalled = new StalledClient();
        await stalled._client.ConnectAsync(service.Address.Host, service.Address.Port);
        string[] lines = [$"{request} HTTP/1.1", "Host: localhost", .. headers, "", ""];
        var stream = stalled._client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(string.Join("\r\n", lines)));
        await stream.ReadExactlyAsync(new byte[1]).AsTask().WithTestTimeout();
        return stalled;
    }

    /// <summary>Determines whether the service has closed the connection. This receives the pending data, so the client is no longer stalled.</summary>
    public async Task<bool> IsDisconnectedAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            await _client.GetStream().CopyToAsync(Stream.Null, timeout.Token);
            return true;
        }
        catch (IOException)
        {
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _client.Dispose();
}
