using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Servers;

/// <summary>Runs a primary with two replicas and three Sentinels.</summary>
internal sealed class ServersWithSentinels : CampaignServers
{
    private readonly RedisWithSentinels _redis;

    private ServersWithSentinels(RedisWithSentinels redis) => _redis = redis;

    public override IReadOnlyList<RedisServer> All => _redis.Servers;

    public override IReadOnlyList<CampaignFault> Faults =>
        [.. FaultSets.MultiServerFaults, .. FaultSets.WithoutProxies, new SentinelFailover(_redis), new SentinelSwitchOver(_redis)];

    public static async Task<CampaignServers> StartAsync()
    {
        var redis = await RedisWithSentinels.StartAsync();
        await redis.EnableFastFailoverAsync();
        return new ServersWithSentinels(redis);
    }

    public override WorkerAccess Connect() => new(_redis.ConnectionString);

    public override Task<IReadOnlyList<RedisServer>> GetPrimariesAsync() => Task.FromResult<IReadOnlyList<RedisServer>>([_redis.Primary]);

    public override Task<RedisServer> GetPrimaryAsync(string key) => Task.FromResult(_redis.Primary);

    public override ValueTask DisposeAsync() => _redis.DisposeAsync();
}
