using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Servers;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Runs real processes on each topology with seeded faults. Two holders can overlap only in the documented cases.</summary>
public sealed class CampaignTests(ITestOutputHelper output)
{
    // Each topology uses a different seed, so that together they cover nearly all faults in the available time.
    private const int FirstSeed = 21;

    // A campaign without violations proves little unless it has more acquisitions than this.
    private const int GrantThreshold = 50;

    // These faults take several seconds, so each topology gets one of them.
    private static readonly Dictionary<string, ProbedFault> LastFaults = new()
    {
        ["memory only"] = SilentConnections.ToWorker,
        ["AOF"] = BadApplicationCode.Blocked.InPartition(),
        ["password"] = new LatePacketsOnOneConnection(),
        ["TLS"] = BadApplicationCode.Throwing.InPartition(),
        ["Sentinel"] = BadApplicationCode.Slow,
        ["Cluster"] = BadApplicationCode.Blocked,
        ["quorum"] = SilentConnections.BothWays,
        ["no channel permissions"] = new LatePacketsAfterCut(),
    };

    // These faults put the provider under load, so each runs on only one topology. They replace faults that the seed would select.
    private static readonly Dictionary<string, CampaignFault> FirstFaults = new()
    {
        ["memory only"] = new BacklogAndFlush(),
        ["AOF"] = new ClosedProvider(),
        ["no channel permissions"] = ManyTtls.OnSlowNetwork,
    };

    public static TheoryData<string> Topologies => [.. LastFaults.Keys];

    [Theory]
    [MemberData(nameof(Topologies))]
    public Task Fault_campaign_finds_no_undocumented_behavior(string topology) => ShouldBeCleanAsync(new CampaignPlan
    {
        Topology = topology,
        StartServers = CampaignTopologies.All[topology],
        Seed = FirstSeed + CampaignTopologies.All.Keys.ToList().IndexOf(topology),
        Length = TimeSpan.FromSeconds(7),
        FaultFilter = fault => fault is not (ProbedFault or BacklogAndFlush or ClosedProvider or ManyTtls),
        FirstFault = FirstFaults.GetValueOrDefault(topology),
        LastFault = LastFaults[topology],
    });

    [Fact]
    [Tier.Campaign]
    public Task Cluster_failover_with_replica_acks_and_a_hold_off_never_produces_two_holders() => ShouldBeCleanAsync(new CampaignPlan
    {
        Topology = "guarded Cluster",
        StartServers = ClusterServers.StartGuardedAsync,
        Seed = FirstSeed,
        Length = TimeSpan.FromSeconds(15),
        FaultFilter = fault => fault is ClusterTakeover or ClusterFailover,
    });

    [Fact]
    [Tier.Campaign]
    public Task Session_lock_lost_in_a_failover_has_no_second_holder_when_a_hold_off_is_set() => ShouldBeCleanAsync(new CampaignPlan
    {
        Topology = "guarded pair",
        StartServers = GuardedPair.StartAsync,
        Seed = FirstSeed,
        Length = TimeSpan.FromSeconds(9),
        FaultFilter = fault => fault is StaleReplicaPromotion,
    });

    private async Task ShouldBeCleanAsync(CampaignPlan plan)
    {
        var report = await Campaign.RunAsync(plan with { MinGrants = GrantThreshold + 1 });

        output.WriteLine(report.ToString());
        report.IsClean.ShouldBeTrue(report.ToString());
        report.Verdict.Counts.Grants.ShouldBeGreaterThan(GrantThreshold);
        report.Verdict.Counts.Faults.ShouldNotBeEmpty();
    }
}
