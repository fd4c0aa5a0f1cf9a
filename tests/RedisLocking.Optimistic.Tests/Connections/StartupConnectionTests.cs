using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Connections;

[Tier.Redis]
public sealed class StartupConnectionTests
{
    [Fact]
    public async Task Store_connects_at_startup_before_the_first_call()
    {
        await using var server = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(server.Port);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddRedisOptimisticStore(network.Endpoint);
        using var host = builder.Build();

        await host.StartAsync().WithTestTimeout();

        await Eventually.BecomesTrueAsync(() => network.Requests > 0, "the store has connected");
    }
}
