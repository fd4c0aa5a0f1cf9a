using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Servers;

/// <summary>Runs a cluster of three primaries with one replica each.</summary>
internal sealed class ClusterServers : CampaignServers
{
    private readonly RedisCluster _cluster;

    private ClusterServers(RedisCluster cluster, bool isGuarded)
    {
        _cluster = cluster;
        HasRestartHoldOff = isGuarded;
    }

    public override IReadOnlyList<RedisServer> All => _cluster.Nodes;

    public override IReadOnlyList<CampaignFault> Faults =>
    [
        .. HasRestartHoldOff ? [PausedWorker.Holder, new KilledWorker(), KilledConnections.Normal, new FlushedData()] : FaultSets.MultiServerFaults,
        .. FaultSets.WithoutProxies,
        new PausedServer(TimeSpan.FromMilliseconds(500)), new ClusterFailover(_cluster), new ClusterSwitchOver(_cluster), new MovedSlot(_cluster),
        new ClusterTakeover(_cluster),
    ];

    public override bool HasRestartHoldOff { get; }

    public static async Task<CampaignServers> StartAsync() => new ClusterServers(await RedisCluster.StartWithAutomaticFailoverAsync(), isGuarded: false);

    /// <summary>
    /// Starts a cluster whose workers set <c>ReplicaAcks</c> and <c>RestartHoldOff</c>, so no server fault is allowed to produce two holders.
    /// </summary>
    public static async Task<CampaignServers> StartGuardedAsync() => new ClusterServers(await RedisCluster.StartWithAutomaticFailoverAsync(), isGuarded: true);

    public override WorkerAccess Connect() =>
        new(_cluster.ConnectionString) { SetsRestartHoldOff = HasRestartHoldOff, ReplicaAcks = HasRestartHoldOff ? 1 : 0 };

    public override async Task<IReadOnlyList<RedisServer>> GetPrimariesAsync()
    {
        var primaries = new List<RedisServer>();
        foreach (var node in All.Where(node => node.IsRunning))
        {
            var role = await node.CliAsync("ROLE");
            if (role.Items[0].Text == "master")
                primaries.Add(node);
        }

        return primaries;
    }

    public override async Task<RedisServer> GetPrimaryAsync(string key)
    {
        var slot = await _cluster.GetSlotAsync(key);
        return await _cluster.GetPrimaryAsync(slot);
    }

    public override ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
