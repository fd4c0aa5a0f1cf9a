using System.Net;
using System.Net.Sockets;
using RedisLocking.TestSupport.Tests.Redis;

namespace RedisLocking.TestSupport.Tests.Postgres;

[Tier.System]
public sealed class PostgresServerTests
{
    [Fact]
    public async Task Concurrently_started_PostgreSQL_servers_use_separate_ports_and_exit_on_disposal()
    {
        var servers = await Task.WhenAll(PostgresServer.StartAsync(), PostgresServer.StartAsync());
        try
        {
            servers[0].Port.ShouldNotBe(servers[1].Port);
            foreach (var server in servers)
                (await RequestTlsAsync(server.Port)).ShouldBe('N');
        }
        finally
        {
            foreach (var server in servers)
            {
                var id = server.ProcessId;
                await server.DisposeAsync();
                RedisServerTests.IsRunning(id).ShouldBeFalse();
            }
        }
    }

    /// <summary>Sends an SSL request and returns the server's response, which is <c>N</c> because TLS is disabled.</summary>
    private static async Task<char> RequestTlsAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port).WithTestTimeout();

        // An SSLRequest message consists of its length, 8, and the request code 80877103, both as big-endian 32-bit integers.
        await client.GetStream().WriteAsync(new byte[] { 0, 0, 0, 8, 4, 210, 22, 47 });
        var response = new byte[1];
        await client.GetStream().ReadExactlyAsync(response).AsTask().WithTestTimeout();
        return (char)response[0];
    }
}
