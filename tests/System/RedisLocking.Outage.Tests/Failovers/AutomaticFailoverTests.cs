using System.Diagnostics;
using RedisLocking.Outage.Tests.Combinations;
using RedisLocking.Outage.Tests.Deployments;
using RedisLocking.Outage.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Failovers;

/// <summary>Kills a primary that has replicated all of its data while idempotent requests run, and lets the servers detect the failure.</summary>
/// <remarks>By default, the tests use the timeout that the manual recommends. The campaign adds Redis's default. See <see cref="CaseSelection"/>.</remarks>
[Tier.System]
public sealed class AutomaticFailoverTests(ITestOutputHelper output)
{
    private const int RecommendedSeconds = 5;
    private const int DefaultNodeTimeoutSeconds = 15;
    private const int DefaultDownAfterSeconds = 30;

    // This is enough to reach every shard of a Cluster.
    private const int RequestCount = 18;

    public static TheoryData<int> NodeTimeouts => CaseSelection.IsCampaign ? [RecommendedSeconds, DefaultNodeTimeoutSeconds] : [RecommendedSeconds];

    public static TheoryData<int> DownAfterTimeouts => CaseSelection.IsCampaign ? [RecommendedSeconds, DefaultDownAfterSeconds] : [RecommendedSeconds];

    [Theory]
    [MemberData(nameof(NodeTimeouts))]
    public async Task Idempotent_handlers_run_once_if_a_Cluster_primary_crashes(int nodeTimeoutSeconds)
    {
        var cluster = await RedisCluster.StartAsync();
        await using var deployment = new ClusterDeployment(cluster, listsReplicas: false);
        await cluster.SetNodeTimeoutAsync(TimeSpan.FromSeconds(nodeTimeoutSeconds));
        var replica = await cluster.GetReplicaAsync(deployment.FailingServer);

        await AssertHandlersRunOnceAsync(deployment, hasLongLeases: CaseSelection.IsSample, () => cluster.WaitForPromotionAsync(replica));
    }

    [Theory]
    [MemberData(nameof(DownAfterTimeouts))]
    public async Task Idempotent_handlers_run_once_if_a_Sentinel_primary_crashes(int downAfterSeconds)
    {
        var redis = await RedisWithSentinels.StartAsync();
        await using var deployment = new SentinelDeployment(redis);
        await redis.SetDownAfterAsync(TimeSpan.FromSeconds(downAfterSeconds));

        // Sentinel's default is as long as the default TTL, so the manual requires longer leases for it.
        var hasLongLeases = CaseSelection.IsSample || downAfterSeconds == DefaultDownAfterSeconds;
        await AssertHandlersRunOnceAsync(deployment, hasLongLeases, () => redis.WaitForPromotionAsync(deployment.FailingServer));
    }

    private async Task AssertHandlersRunOnceAsync(Deployment deployment, bool hasLongLeases, Func<Task> waitForPromotion)
    {
        var settings = new TrialSettings(deployment.ConnectionStrings[0], KeyPrefix: "locks", HasLongDeadline: false, hasLongLeases);
        await using var app = Applications.CreateBuilder(settings).Build();
        using var requests = new InvoiceRequests(app, RequestCount, responseBytes: 200);
        await app.StartAsync();
        await requests.StartAsync();
        await deployment.WaitForReplicasAsync();

        await deployment.FailingServer.KillAsync();
        var outage = Stopwatch.StartNew();
        var responses = requests.CompleteAsync();
        await waitForPromotion();
        output.WriteLine($"The failover took {outage.Elapsed.TotalSeconds:0.0} s.");
        await responses;

        await requests.AssertRetriesAreReplayedAsync();
        await deployment.AssertNoLockRemainsAsync();
    }
}
