using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Lists the Redis topologies that campaigns run on.</summary>
internal static class CampaignTopologies
{
    public static IReadOnlyDictionary<string, Func<Task<CampaignServers>>> All { get; } = new Dictionary<string, Func<Task<CampaignServers>>>
    {
        ["memory only"] = SingleServer.InMemoryAsync,
        ["AOF"] = SingleServer.WithAofAsync,
        ["password"] = SingleServer.WithPasswordAsync,
        ["TLS"] = SingleServer.WithTlsAsync,
        ["Sentinel"] = ServersWithSentinels.StartAsync,
        ["Cluster"] = ClusterServers.StartAsync,
        ["quorum"] = QuorumServers.StartAsync,
        ["no right to a channel"] = SingleServer.WithoutChannelsAsync,
        ["guarded Cluster"] = ClusterServers.GuardedAsync,
        ["guarded pair"] = GuardedPair.StartAsync,
    };
}
