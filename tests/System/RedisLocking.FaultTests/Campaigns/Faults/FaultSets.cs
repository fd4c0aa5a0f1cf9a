namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>What befalls which topology.</summary>
internal static class FaultSets
{
    /// <summary>What happens to processes, whatever Redis they use.</summary>
    public static IReadOnlyList<CampaignFault> OfProcesses { get; } =
    [
        PausedWorker.Holder, PausedWorker.Waiter, new BlockedThreadPool(), new KilledWorker(),
        BadApplicationCode.Slow, BadApplicationCode.Blocked, BadApplicationCode.Throwing,
    ];

    /// <summary>What happens to the connections of a process, wherever they go through proxies.</summary>
    public static IReadOnlyList<CampaignFault> OfConnections { get; } =
    [
        BadApplicationCode.Slow.InPartition(), BadApplicationCode.Blocked.InPartition(), BadApplicationCode.Throwing.InPartition(),
        new LatePacketsAfterCut(), new LatePacketsOnOneConnection(), SilentConnections.BothWays, SilentConnections.ToWorker,
        new ClosedProvider(), ManyTtls.OnSlowNetwork,
    ];

    /// <summary>The part of <see cref="OfConnections"/> that needs no proxy, for the topologies without one.</summary>
    public static IReadOnlyList<CampaignFault> WithoutProxies { get; } = [new ClosedProvider(), ManyTtls.OnFastNetwork];

    /// <summary>What is played over replicas, too.</summary>
    public static IReadOnlyList<CampaignFault> OverSeveralServers { get; } =
    [
        .. OfProcesses,
        KilledConnections.Normal, KilledConnections.PubSub, new FullOutputBuffer(),
        new FlushedData(), new FlushedScripts(), new DeletedLock(), SpoiltCounter.Deleted, SpoiltCounter.Garbage, new FullMemory(),
        new BacklogAndFlush(),
    ];

    /// <summary>And what can be played over one server with a network before it; a restart comes on top.</summary>
    public static IReadOnlyList<CampaignFault> OverOneServer { get; } =
    [
        .. OverSeveralServers, .. OfConnections,
        new PausedServer(TimeSpan.FromSeconds(2)), CutNetwork.ToServer, CutNetwork.ToWorker, new SlowNetwork(),
    ];
}
