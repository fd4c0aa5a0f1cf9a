using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Runs a primary with replicas and Sentinels. Clients discover the primary through the Sentinels.</summary>
public sealed class SentinelTopology : Topology
{
    private RedisWithSentinels? _redis;

    public override RedisLockProvider Open() => Open(_redis!.SentinelConnectionString);

    public override async ValueTask InitializeAsync() => _redis = await RedisWithSentinels.StartAsync();

    public override ValueTask DisposeAsync() => _redis?.DisposeAsync() ?? ValueTask.CompletedTask;
}
