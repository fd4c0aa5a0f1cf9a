using System.Net;
using RedisLocking.Cli.Doctor;

namespace RedisLocking.Cli.Tests.Doctor;

/// <summary>
/// Tests how server replies map to check results. In the test data, fields with a colon come from INFO, and fields with an equals sign from
/// CONFIG.
/// </summary>
public sealed class VerdictTests
{
    [Theory]
    [InlineData("maxmemory_policy:noeviction maxmemory:1000", "Ok")]
    [InlineData("maxmemory_policy:volatile-lru maxmemory:1000", "Failed")]
    [InlineData("maxmemory_policy:volatile-lru", "Failed")]
    [InlineData("maxmemory-policy=allkeys-lfu maxmemory=0", "Warning")]
    [InlineData("maxmemory:0", "Unknown")]
    public void Eviction_status_depends_on_the_policy_and_maxmemory(string replyFields, string status) =>
        EvictionPolicyCheck.Check(CreateNode(replyFields)).Status.ToString().ShouldBe(status);

    [Theory]
    [InlineData("used_memory:5000 maxmemory:0", true, "Ok")]
    [InlineData("used_memory:5000", true, "Ok")]
    [InlineData("used_memory:899 maxmemory:1000", true, "Ok")]
    [InlineData("used_memory:1100 mem_not_counted_for_evict:300 maxmemory:1000", true, "Ok")]
    [InlineData("used_memory:900 maxmemory=1000", true, "Warning")]
    [InlineData("used_memory:1001 maxmemory:1000 maxmemory_policy:noeviction", true, "Failed")]
    [InlineData("used_memory:1001 maxmemory:1000 maxmemory_policy:noeviction", false, "Warning")]
    [InlineData("used_memory:1001 maxmemory:1000 maxmemory_policy:allkeys-lru", true, "Warning")]
    [InlineData("maxmemory:1000", true, "Skipped")]
    [InlineData("maxmemory=1000", true, "Unknown")]
    public void Memory_status_depends_on_usage_policy_and_role(string replyFields, bool isPrimary, string status) =>
        MemoryCheck.Check(CreateNode(replyFields) with { IsPrimary = isPrimary }).Status.ToString().ShouldBe(status);

    [Theory]
    [InlineData("aof_enabled:1 appendfsync=everysec", "Ok")]
    [InlineData("appendonly=yes appendfsync=no", "Warning")]
    [InlineData("aof_enabled:0", "Warning")]
    [InlineData("aof_enabled:1 aof_last_write_status:err appendfsync=always", "Failed")]
    [InlineData("aof_enabled:1", "Unknown")]
    [InlineData("", "Unknown")]
    public void Persistence_status_depends_on_the_append_only_settings(string replyFields, string status) =>
        PersistenceCheck.Check(CreateNode(replyFields)).Status.ToString().ShouldBe(status);

    [Theory]
    [InlineData("connected_slaves:0", "Ok")]
    [InlineData("connected_slaves:2 min-replicas-to-write=1", "Ok")]
    [InlineData("connected_slaves:2 min_slaves_good_slaves:2", "Ok")]
    [InlineData("connected_slaves:2 min-replicas-to-write=1 min-replicas-max-lag=0", "Warning")]
    [InlineData("connected_slaves:1 slave0:ip=a,state=wait_bgsave min-replicas-to-write=1", "Warning")]
    [InlineData("connected_slaves:0 min-replicas-to-write=1", "Failed")]
    [InlineData("connected_slaves:2", "Unknown")]
    [InlineData("min-replicas-to-write=1", "Unknown")]
    public void Replication_status_depends_on_connected_and_required_replicas(string replyFields, string status) =>
        ReplicationCheck.Check(CreateNode(replyFields), isCluster: false).Status.ToString().ShouldBe(status);

    [Theory]
    [InlineData("num-other-sentinels:2 quorum:2 down-after-milliseconds:5000", "Ok")]
    [InlineData("num-other-sentinels:2 quorum:2 down-after-milliseconds:30000", "Warning")]
    [InlineData("num-other-sentinels:0 quorum:2 down-after-milliseconds:5000", "Warning")]
    [InlineData("num-other-sentinels:0", "Unknown")]
    public void Sentinel_status_depends_on_the_quorum_and_failover_delay(string fields, string status) =>
        SentinelCheck.Check(Node.ParsePairs(fields.Split(' '), ':'), unreachable: []).Status.ToString().ShouldBe(status);

    [Theory]
    [InlineData(0, 10, 1, "All servers are within 11 ms of this machine.")]
    [InlineData(400, -400, 1, "The clock of a:1 is 800 ms ahead of the clock of b:1.")]
    [InlineData(400, -400, 200, "All servers are within 600 ms of this machine.")]
    [InlineData(-5000, -4900, 1, "The clock of a:1 is 5 s behind this machine's.")]
    [InlineData(0, null, 1, "b:1 does not allow TIME.")]
    public void Clock_comparison_accounts_for_measurement_error(int offsetMsOfA, int? offsetMsOfB, int errorMs, string summary)
    {
        Node CreateNodeWithClock(string host, int? offsetMs) => new(new DnsEndPoint(host, 1), IsPrimary: true)
        {
            Clock = offsetMs is { } known ? new(TimeSpan.FromMilliseconds(known), TimeSpan.FromMilliseconds(errorMs)) : null,
        };

        ClockCheck.Check([CreateNodeWithClock("a", offsetMsOfA), CreateNodeWithClock("b", offsetMsOfB)]).Summary.ShouldStartWith(summary);
    }

    [Theory]
    [InlineData(1, "Ok")]
    [InlineData(80, "Warning")]
    public void Latency_status_depends_on_the_median(int median, string status) =>
        LatencyCheck.Check([CreateNode("") with { RoundTrips = [TimeSpan.Zero, TimeSpan.FromMilliseconds(median), TimeSpan.FromSeconds(1)] }])
            .Status.ToString()
            .ShouldBe(status);

    [Fact]
    public void Combined_verdict_lists_the_worst_nodes_first() =>
        Verdict.Combine(
            [
                ("a", Verdict.Ok("Fine.")),
                ("b", Verdict.Unknown("Silent.", "Ask.")),
                ("c", Verdict.Failed("Bad.", "Fix.")),
                ("d", Verdict.Failed("Bad.", "Fix.")),
            ])
            .ShouldBe(Verdict.Failed("On c, d: Bad. On b: Silent.", "Fix. Ask."));

    private static Node CreateNode(string replyFields) => new(new DnsEndPoint("a", 1), IsPrimary: true)
    {
        Info = Node.ParsePairs(replyFields.Split(' '), ':'),
        Settings = Node.ParsePairs(replyFields.Split(' '), '='),
    };
}
