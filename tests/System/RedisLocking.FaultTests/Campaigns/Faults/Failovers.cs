using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Kills the primary. The Sentinels promote a replica, which might not have the latest acquisitions.</summary>
internal sealed class SentinelFailover(RedisWithSentinels redis) : CampaignFault
{
    public override string Name => "failover by Sentinels";

    public override bool IsFailover => true;

    public override string OverlapReason => "the primary dies, and a grant that no replica has is lost with it";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var failed = redis.Primary;
        await redis.FailoverAsync();
        await redis.RestartAsReplicaAsync(failed);
        return failed.Endpoint;
    }
}

/// <summary>Makes a Sentinel promote a replica while the primary is still responding.</summary>
internal sealed class SentinelSwitchOver(RedisWithSentinels redis) : CampaignFault
{
    public override string Name => "switch-over by a Sentinel";

    public override bool IsFailover => true;

    public override string OverlapReason => "the primary gives way, and a grant that no replica has is lost with it";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var previous = redis.Primary;
        await redis.SwitchOverAsync();
        await Eventually.BecomesTrueAsync(() => previous.HasRoleAsync("slave"), "the previous primary is a replica");
        return previous.Endpoint;
    }
}

/// <summary>Kills a cluster primary, waits until its replica takes over, and restarts it as the replica.</summary>
internal sealed class ClusterFailover(RedisCluster cluster) : CampaignFault
{
    public override string Name => "failover in the Cluster";

    public override bool IsFailover => true;

    public override string OverlapReason => "the primary dies, and a grant that no replica has is lost with it";

    public override bool LosesData => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var primary = await cluster.GetPrimaryAsync(random.Next(RedisCluster.Slots));
        await cluster.FailoverAsync(primary);
        await primary.RestartAsync();
        await Eventually.BecomesTrueAsync(() => primary.HasRoleAsync("slave"), "the previous primary is a replica");
        return primary.Endpoint;
    }
}

/// <summary>
/// Interrupts replication and then kills the primary of a lock. The replica takes over immediately, while the leases that it's missing are still
/// valid. A regular failover would take longer than the campaign's TTL.
/// </summary>
internal sealed class ClusterTakeover(RedisCluster cluster) : CampaignFault
{
    public override string Name => "takeover in the Cluster";

    public override bool IsFailover => true;

    public override string OverlapReason => "the primary dies, and a grant that no replica has is lost with it";

    public override bool LosesData => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var primary = await environment.Servers.GetPrimaryAsync(CampaignEnvironment.LockNames[random.Next(CampaignEnvironment.LockNames.Length)]);
        var replica = await cluster.GetReplicaAsync(primary);

        // The wrong password prevents the replica from reconnecting after its replication link is closed.
        await replica.CliAsync("CONFIG", "SET", "masterauth", "cut off");
        await replica.CliAsync("CLIENT", "KILL", "TYPE", "master");
        await Task.Delay(RandomDuration(random, 200, 1500));

        await cluster.FailoverAsync(primary, immediate: true);
        await replica.CliAsync("CONFIG", "SET", "masterauth", "");
        await primary.RestartAsync();
        await Eventually.BecomesTrueAsync(() => primary.HasRoleAsync("slave"), "the previous primary is a replica");
        return primary.Endpoint;
    }
}

/// <summary>Swaps a cluster primary with its replica in a coordinated failover, which loses no writes.</summary>
internal sealed class ClusterSwitchOver(RedisCluster cluster) : CampaignFault
{
    public override string Name => "switch-over in the Cluster";

    public override bool IsFailover => true;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var primary = await cluster.GetPrimaryAsync(random.Next(RedisCluster.Slots));
        await cluster.SwitchOverAsync(primary);
        await Eventually.BecomesTrueAsync(() => primary.HasRoleAsync("slave"), "the previous primary is a replica");
        return primary.Endpoint;
    }
}

/// <summary>Migrates the slot that contains a lock to another primary.</summary>
internal sealed class MovedSlot(RedisCluster cluster) : CampaignFault
{
    public override string Name => "moved slot";

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var name = CampaignEnvironment.LockNames[random.Next(CampaignEnvironment.LockNames.Length)];
        var targetIndex = random.Next(2);
        var slot = await cluster.GetSlotAsync(name);
        var from = await cluster.GetPrimaryAsync(slot);
        var otherPrimaries = (await environment.Servers.GetPrimariesAsync()).Where(node => node != from).ToList();
        await cluster.MigrateSlotAsync(slot, otherPrimaries[targetIndex]);
        return $"slot {slot}";
    }
}
