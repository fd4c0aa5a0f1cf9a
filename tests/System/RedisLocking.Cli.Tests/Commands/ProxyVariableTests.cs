using System.Net;
using System.Net.Sockets;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests that requests to the lock service honor the standard proxy variables, as documented in docs/cli.md.</summary>
public sealed class ProxyVariableTests
{
    [Fact]
    public async Task Request_uses_the_proxy_unless_NO_PROXY_includes_the_host()
    {
        await using var service = new ScriptedService(_ => new(200, """{"locks":[],"next":null}"""));
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();

        await using var direct = StartList(noProxy: "127.0.0.1");
        (await direct.WaitForExitAsync()).ExitCode.ShouldBe(0);
        proxy.Pending().ShouldBeFalse();

        await using var proxied = StartList(noProxy: null);
        using var connection = await proxy.AcceptTcpClientAsync().WithTestTimeout();
        using var request = new StreamReader(connection.GetStream());
        (await request.ReadLineAsync().WithTestTimeout()).ShouldStartWith($"GET {service.Address}v1/locks");

        Redislock StartList(string? noProxy) => Redislock.StartWith(
            new()
            {
                ["REDISLOCK_SERVER"] = service.Address,
                ["HTTP_PROXY"] = $"http://{proxy.LocalEndpoint}",
                ["NO_PROXY"] = noProxy,
                ["http_proxy"] = null,
                ["no_proxy"] = null,
            },
            "list");
    }
}
