using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Represents one server as a managed service provides it: after a failover, its address refers to the promoted replica.</summary>
internal sealed class SingleAddressDeployment(SingleEndpointRedis redis) : Deployment
{
    public override IReadOnlyList<string> ConnectionStrings => [redis.Proxy.Endpoint];

    protected override IReadOnlyList<RedisServer> Servers => [redis.InitialPrimary, redis.InitialReplica];

    public override ValueTask DisposeAsync() => redis.DisposeAsync();

    protected override async Task SwapRolesAsync(TimeSpan duration)
    {
        await FailingServer.CliAsync("FAILOVER");
        await MoveAddressAsync(duration);
        redis.Proxy.DropConnections();
    }

    protected override async Task FailOverSilentlyAsync(TimeSpan duration)
    {
        FailingServer.Pause();
        await redis.InitialReplica.CliAsync("REPLICAOF", "NO", "ONE");
        await MoveAddressAsync(duration);
    }

    private async Task MoveAddressAsync(TimeSpan duration)
    {
        await Task.Delay(duration);
        redis.Proxy.ServerPort = redis.InitialReplica.Port;
    }
}
