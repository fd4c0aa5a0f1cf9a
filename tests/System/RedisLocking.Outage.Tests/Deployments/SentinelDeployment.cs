using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Deployments;

/// <summary>Represents a primary with two replicas, which clients find through three Sentinels.</summary>
internal sealed class SentinelDeployment(RedisWithSentinels redis) : Deployment
{
    public override IReadOnlyList<string> ConnectionStrings => [redis.SentinelConnectionString];

    protected override IReadOnlyList<RedisServer> Servers => redis.Servers;

    public override ValueTask DisposeAsync() => redis.DisposeAsync();

    protected override Task SwapRolesAsync(TimeSpan duration) => redis.SwitchOverWithPausedWritesAsync();

    protected override async Task FailOverSilentlyAsync(TimeSpan duration)
    {
        FailingServer.Pause();
        await Task.Delay(duration / 2);

        // This skips the election of a leader among the Sentinels, which can extend the outage beyond the guarantee.
        await redis.SwitchOverAsync();
    }
}
