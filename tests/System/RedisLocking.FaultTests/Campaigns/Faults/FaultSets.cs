namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Defines the faults that apply to each topology.</summary>
internal static class FaultSets
{
    /// <summary>Gets the faults that affect worker processes on any topology.</summary>
    public static IReadOnlyList<CampaignFault> ProcessFaults { get; } =
    [
        PausedWorker.Holder, PausedWorker.Waiter, new BlockedThreadPool(), new KilledWorker(),
        BadApplicationCode.Slow, BadApplicationCode.Blocked, BadApplicationCode.Throwing,
    ];

    /// <summary>Gets the faults that affect a worker's connections on topologies that use proxies.</summary>
    public static IReadOnlyList<CampaignFault> ConnectionFaults { get; } =
    [
        BadApplicationCode.Slow.InPartition(), BadApplicationCode.Blocked.InPartition(), BadApplicationCode.Throwing.InPartition(),
        new LatePacketsAfterCut(), new LatePacketsOnOneConnection(), SilentConnections.BothWays, SilentConnections.ToWorker,
        new ClosedProvider(), ManyTtls.OnSlowNetwork,
    ];

    /// <summary>Gets the counterparts of the <see cref="ConnectionFaults"/> faults that don't require a proxy.</summary>
    public static IReadOnlyList<CampaignFault> WithoutProxies { get; } = [new ClosedProvider(), ManyTtls.OnFastNetwork];

    /// <summary>Gets the faults that also apply to topologies with replicas.</summary>
    public static IReadOnlyList<CampaignFault> MultiServerFaults { get; } =
    [
        .. ProcessFaults,
        KilledConnections.Normal, KilledConnections.PubSub, new FullOutputBuffer(),
        new FlushedData(), new FlushedScripts(), new DeletedLock(), CorruptedCounter.Deleted, CorruptedCounter.Garbage, new FullMemory(),
        new BacklogAndFlush(),
    ];

    /// <summary>Gets the faults for independent servers behind proxies, excluding restarts.</summary>
    public static IReadOnlyList<CampaignFault> SingleServerFaults { get; } =
    [
        .. MultiServerFaults, .. ConnectionFaults,
        new PausedServer(TimeSpan.FromSeconds(2)), CutNetwork.ToServer, CutNetwork.ToWorker, new SlowNetwork(),
    ];
}
