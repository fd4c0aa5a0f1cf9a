using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Verifies that clients that connect through Sentinels switch to the promoted primary, together with their leases and waiters.</summary>
public sealed class SentinelFailoverTests
{
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(50);
    private static readonly LeaseOptions OutlivesTheFailover = new() { Ttl = TimeSpan.FromSeconds(50) };

    [Fact]
    public async Task Release_succeeds_after_a_Sentinel_failover()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.SentinelConnectionString);
        var lease = await locks.Mutex("held", OutlivesTheFailover).AcquireAsync(LongWait);

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");

        await redis.FailoverAsync();

        lease.ThrowIfLost();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await SeparateAsyncFlow.RunAsync(() => locks.Mutex("held").AcquireAsync(LongWait).AsTask());
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Waiter_acquires_the_lock_on_the_new_primary()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.SentinelConnectionString);
        await using var other = Topology.Open(redis.SentinelConnectionString);
        var lease = await locks.Mutex("awaited", OutlivesTheFailover).AcquireAsync(LongWait);
        var waiting = SeparateAsyncFlow.RunAsync(() => other.Mutex("awaited").AcquireAsync(LongWait).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync("awaited"))?.Waiters == 1, "the other caller is waiting");

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");

        await redis.FailoverAsync();
        (await lease.ReleaseAsync()).ShouldBeTrue();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Unreplicated_lease_is_reported_as_lost_and_its_successor_has_a_greater_token()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.SentinelConnectionString);
        await using var other = Topology.Open(redis.SentinelConnectionString);

        // Connect the provider before the failover starts.
        var warmUp = await locks.Mutex("connects").AcquireAsync(LongWait);
        await warmUp.ReleaseAsync();
        ILockLease lease = null!;

        await redis.FailoverAsync(
            async () => lease = await locks.Mutex("forgotten", new LeaseOptions { Ttl = TimeSpan.FromSeconds(20) }).AcquireAsync(LongWait));

        await using var next = await SeparateAsyncFlow.RunAsync(() => other.Mutex("forgotten").AcquireAsync(LongWait).AsTask());
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        await lease.Lost.WaitForCancellationAsync();
        (await lease.ReleaseAsync()).ShouldBeFalse();
        next.ThrowIfLost();
    }

    [Fact]
    public async Task Session_continues_on_the_new_primary_and_loses_only_its_unreplicated_locks()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.SentinelConnectionString);
        await using var other = Topology.Open(redis.SentinelConnectionString);
        await using var session = await locks.OpenSessionAsync(OutlivesTheFailover.Ttl!.Value);
        var replicated = await session.Mutex("kept").AcquireAsync(LongWait);

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");
        ILockLease unreplicated = null!;

        await redis.FailoverAsync(async () => unreplicated = await session.Mutex("forgotten").AcquireAsync(LongWait));

        await unreplicated.Lost.WaitForCancellationAsync();
        replicated.ThrowIfLost();
        session.Lost.IsCancellationRequested.ShouldBeFalse();
        (await SeparateAsyncFlow.RunAsync(() => other.Mutex("kept").TryAcquireAsync().AsTask())).ShouldBeNull();
        await using var next = await SeparateAsyncFlow.RunAsync(() => other.Mutex("forgotten").AcquireAsync(LongWait).AsTask());
        next.FencingToken.ShouldBeGreaterThan(unreplicated.FencingToken);
        (await session.CloseAsync()).ShouldBeTrue();
        next.ThrowIfLost();
    }

    [Fact]
    public async Task Locks_move_to_the_new_primary_after_a_planned_Sentinel_failover()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.SentinelConnectionString);
        var lease = await locks.Mutex("held", OutlivesTheFailover).AcquireAsync(LongWait);

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");
        var previousPrimary = redis.Primary;

        await redis.SwitchOverAsync();
        await using var next = await SeparateAsyncFlow.RunAsync(() => AcquireOnPrimaryAsync(locks, redis.Primary));

        (await previousPrimary.CliAsync("EXISTS", $"locks:{{{next.Name}}}")).Number.ShouldBe(0);
        lease.ThrowIfLost();
        (await lease.ReleaseAsync()).ShouldBeTrue();
    }

    // The previous primary accepts writes until a Sentinel reconfigures it. This test doesn't measure how long a client keeps using it.
    private static async Task<ILockLease> AcquireOnPrimaryAsync(RedisLockProvider locks, RedisServer primary)
    {
        for (var number = 0; ; number++)
        {
            var lease = await locks.Mutex($"probe-{number}").AcquireAsync(LongWait);
            if ((await primary.CliAsync("EXISTS", $"locks:{{{lease.Name}}}")).Number == 1)
                return lease;
            await lease.DisposeAsync();
        }
    }
}
