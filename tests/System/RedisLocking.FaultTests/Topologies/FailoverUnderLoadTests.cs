using System.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Measures how soon a newly promoted primary grants its first lock while clients continuously acquire locks.</summary>
public sealed class FailoverUnderLoadTests(ITestOutputHelper output)
{
    private static readonly TimeSpan MaxRecoveryTime = TimeSpan.FromSeconds(10);
    private static readonly string[] Names = ["a", "b", "c", "d"];

    public enum Failover
    {
        Crash,
        WithPausedWrites,
        WithoutPausedWrites,
    }

    [Theory]
    [InlineData(true, Failover.Crash)]
    [InlineData(true, Failover.WithPausedWrites)]
    [InlineData(true, Failover.WithoutPausedWrites)]
    [InlineData(false, Failover.Crash)]
    public async Task Locks_are_acquired_promptly_after_a_Sentinel_promotion_under_load(bool usesSentinelEndpoints, Failover failover)
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        var connectionString = usesSentinelEndpoints ? redis.SentinelConnectionString : redis.ConnectionString;
        await using var locks = Topology.Open(connectionString);
        await using var other = Topology.Open(connectionString);
        await using var clients = new LoopingClients([locks, other], Names);
        await Eventually.BecomesTrueAsync(() => clients.Grants > 50, "locks are granted");

        if (failover == Failover.Crash)
            await redis.EnableFastFailoverAsync();
        var promoting = redis.ObservePromotionAsync();
        await StartFailoverAsync(redis, failover);
        var (promoted, promotedAt) = await promoting.WithTestTimeout();
        var firstGrantAt = await WaitForFirstGrantAsync(promoted).WaitAsync(MaxRecoveryTime);
        var recoveryTime = Stopwatch.GetElapsedTime(promotedAt, firstGrantAt);

        var grantsAtRecovery = clients.Grants;
        await Eventually.BecomesTrueAsync(() => clients.Grants > grantsAtRecovery + 50, "locks continue to be granted");
        await clients.StopAsync();

        output.WriteLine(
            $"{(usesSentinelEndpoints ? "Sentinel" : "Server")} endpoints, {failover}: "
            + $"the first grant came {recoveryTime.TotalMilliseconds:0} ms after the promotion; {clients.Grants} grants, {clients.Unavailable} unavailable");
        recoveryTime.ShouldBeLessThan(MaxRecoveryTime);

        // Unless writes are paused, both primaries grant locks for a moment, and their tokens have no common order.
        if (failover != Failover.WithoutPausedWrites)
            clients.AssertTokensIncreased();
    }

    private static Task StartFailoverAsync(RedisWithSentinels redis, Failover failover) => failover switch
    {
        Failover.Crash => redis.Primary.KillAsync(),
        Failover.WithPausedWrites => redis.SwitchOverWithPausedWritesAsync(),
        _ => redis.Sentinels[0].CliAsync("SENTINEL", "FAILOVER", RedisWithSentinels.ServiceName),
    };

    // Only an acquisition can change the fencing token counter on the promoted server.
    private static async Task<long> WaitForFirstGrantAsync(RedisServer promoted)
    {
        await using var connection = await promoted.ConnectAsync();
        var counterAtPromotion = (await connection.SendAsync("GET", "locks:token")).Text;
        while ((await connection.SendAsync("GET", "locks:token")).Text == counterAtPromotion)
            await Task.Delay(1);
        return Stopwatch.GetTimestamp();
    }
}
