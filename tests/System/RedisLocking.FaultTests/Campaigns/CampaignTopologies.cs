using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Lists the Redis topologies that campaigns run on.</summary>
internal static class CampaignTopologies
{
    public static IReadOnlyDictionary<string, Func<Task<CampaignServers>>> All { get; } = new Dictionary<string, Func<Task<CampaignServers>>>
    {
        ["memory only"] = SingleServer.StartInMemoryAsync,
        ["AOF"] = SingleServer.StartWithAofAsync,
        ["password"] = SingleServer.StartWithPasswordAsync,
        ["TLS"] = SingleServer.StartWithTlsAsync,
        ["Sentinel"] = ServersWithSentinels.StartAsync,
        ["Cluster"] = ClusterServers.StartAsync,
        ["quorum"] = QuorumServers.StartAsync,
        ["no channel permissions"] = SingleServer.StartWithoutChannelsAsync,
        ["guarded Cluster"] = ClusterServers.StartGuardedAsync,
        ["guarded pair"] = GuardedPair.StartAsync,
    };
}
