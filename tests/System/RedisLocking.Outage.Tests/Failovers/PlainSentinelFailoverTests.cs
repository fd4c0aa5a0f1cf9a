using RedisLocking.Outage.Tests.Deployments;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Failovers;

/// <summary>
/// Runs <c>SENTINEL FAILOVER</c> without pausing writes. The previous primary then accepts writes that are lost, so nothing is expected of the calls
/// during the switch.
/// </summary>
[Tier.System]
public sealed class PlainSentinelFailoverTests
{
    // The promotion interrupts only the instances that are connecting at that moment, so the test needs many of them.
    private const int InstanceCount = 10;
    private const int CampaignFailoverCount = 6;

    [Fact]
    public async Task Every_instance_switches_to_the_new_primary_and_retains_its_replicated_lease()
    {
        var failoverCount = CaseSelection.IsCampaign ? CampaignFailoverCount : 1;
        for (var failover = 0; failover < failoverCount; failover++)
            await FailOverAsync();
    }

    private static async Task FailOverAsync()
    {
        var redis = await RedisWithSentinels.StartAsync();
        await using var deployment = new SentinelDeployment(redis);
        var instances = Enumerable.Range(0, InstanceCount).Select(_ => CreateInstance(redis)).ToList();
        try
        {
            var leases = await Task.WhenAll(instances.Select(AcquireNewLockAsync));
            await deployment.WaitForReplicasAsync();

            await redis.SwitchOverAsync();

            foreach (var instance in instances)
                await Eventually.BecomesTrueAsync(() => UsesServerAsync(instance, redis.Primary), "an instance uses the new primary");
            foreach (var lease in leases)
            {
                (await lease.ReleaseAsync()).ShouldBeTrue();
                (await HasLockAsync(redis.Primary, lease)).ShouldBeFalse();
            }
        }
        finally
        {
            await Task.WhenAll(instances.Select(instance => instance.DisposeAsync().AsTask()));
        }
    }

    // An instance that waits for connectTimeout exceeds the timeout of the test, so the test doesn't need to measure the time.
    private static RedisLockProvider CreateInstance(RedisWithSentinels redis) => new(new RedisLockOptions
    {
        ConnectionString = $"{redis.SentinelConnectionString},connectTimeout=600000",
        OperationDeadline = TestTimeouts.ServerCall,
        Ttl = TimeSpan.FromMinutes(10),
    });

    private static Task<ILockLease> AcquireNewLockAsync(RedisLockProvider instance) => instance.Mutex($"{Guid.NewGuid()}").AcquireAsync(TimeSpan.Zero).AsTask();

    private static async Task<bool> UsesServerAsync(RedisLockProvider instance, RedisServer server)
    {
        await using var lease = await AcquireNewLockAsync(instance);
        return await HasLockAsync(server, lease);
    }

    private static async Task<bool> HasLockAsync(RedisServer server, ILockLease lease)
    {
        var reply = await server.CliAsync("EXISTS", $"locks:{{{lease.Name}}}");
        return reply.Number == 1;
    }
}
