using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Verifies that holders and waiters continue on the new primary after a planned or unplanned failover.</summary>
public sealed class FailoverTests
{
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(50);
    private static readonly LeaseOptions OutlivesTheFailover = new() { Ttl = TimeSpan.FromSeconds(50) };

    [Fact]
    public async Task Token_increases_after_Sentinels_promote_a_replica()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.ConnectionString);
        var before = await locks.Mutex("before").AcquireAsync(LongWait);
        await before.ReleaseAsync();

        await redis.FailoverAsync();

        await using var after = await AcquireAsync(locks, "before");
        after.FencingToken.ShouldBeGreaterThan(before.FencingToken);
        (await redis.Primary.CliAsync("EXISTS", "locks:{before}")).Number.ShouldBe(1);
    }

    [Fact]
    public async Task Replicated_lease_survives_a_Sentinel_failover()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.ConnectionString);
        await using var other = Topology.Open(redis.ConnectionString);
        var lease = await locks.Mutex("held", OutlivesTheFailover).AcquireAsync(LongWait);

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");

        await redis.FailoverAsync();

        (await IsBusyAsync(other, "held")).ShouldBeTrue();
        await WaitForReconnectAsync(locks);
        lease.ThrowIfLost();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await AcquireAsync(other, "held");
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Waiter_acquires_the_lock_after_a_Sentinel_failover()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var locks = Topology.Open(redis.ConnectionString);
        await using var other = Topology.Open(redis.ConnectionString);
        var lease = await locks.Mutex("awaited", OutlivesTheFailover).AcquireAsync(LongWait);
        var waiting = SeparateAsyncFlow.RunAsync(() => AcquireAsync(other, "awaited"));
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync("awaited"))?.Waiters == 1, "the other caller is waiting");

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");

        await redis.FailoverAsync();

        await WaitForReconnectAsync(locks);
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Replicated_lease_survives_the_failure_of_a_cluster_primary()
    {
        await using var cluster = await RedisCluster.StartAsync();
        await using var locks = Topology.Open(cluster.ConnectionString);
        await using var other = Topology.Open(cluster.ConnectionString);
        var lease = await locks.Mutex("held", OutlivesTheFailover).AcquireAsync(LongWait);
        var primary = await cluster.GetPrimaryAsync(await cluster.GetSlotAsync("held"));

        // Wait for the replica, so that the failover doesn't lose the lease.
        await primary.CliAsync("WAIT", "1", "30000");

        var promoted = await cluster.FailoverAsync(primary);

        (await IsBusyAsync(other, "held")).ShouldBeTrue();
        await WaitForReconnectAsync(locks, await FindNameOnNodeAsync(cluster, promoted));
        await WaitForReconnectAsync(locks);
        lease.ThrowIfLost();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await AcquireAsync(other, "held");
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Lease_and_waiter_survive_a_planned_cluster_failover()
    {
        await using var cluster = await RedisCluster.StartAsync();
        await using var locks = Topology.Open(cluster.ConnectionString);
        await using var other = Topology.Open(cluster.ConnectionString);
        var lease = await locks.Mutex("awaited", OutlivesTheFailover).AcquireAsync(LongWait);
        var waiting = SeparateAsyncFlow.RunAsync(() => AcquireAsync(other, "awaited"));
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync("awaited"))?.Waiters == 1, "the other caller is waiting");

        var slot = await cluster.GetSlotAsync("awaited");
        var primary = await cluster.GetPrimaryAsync(slot);
        var promoted = await cluster.SwitchOverAsync(primary);

        await WaitForReconnectAsync(locks, await FindNameOnNodeAsync(cluster, promoted));
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Lease_survives_a_restart_with_persistence()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true, ExtraArguments = ["--appendfsync", "always"] });
        await using var locks = Topology.Open(server.ConnectionString);
        await using var other = Topology.Open(server.ConnectionString);
        var lease = await locks.Mutex("held", OutlivesTheFailover).AcquireAsync(LongWait);

        await server.RestartAsync();

        (await IsBusyAsync(other, "held")).ShouldBeTrue();
        await WaitForReconnectAsync(locks);
        lease.ThrowIfLost();
        (await lease.ReleaseAsync()).ShouldBeTrue();
    }

    private static async Task<ILockLease> AcquireAsync(RedisLockProvider locks, string name)
    {
        ILockLease? lease = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                lease = await NullIfUnavailableAsync(() => locks.Mutex(name).TryAcquireAsync(LongWait).AsTask());
                return lease is not null;
            },
            "the lock is granted",
            LongWait);
        return lease!;
    }

    // Waits until the provider has reconnected, because a release is unconfirmed if its connection fails before the reply.
    private static async Task WaitForReconnectAsync(RedisLockProvider locks, string probeName = "probe")
    {
        await using var lease = await SeparateAsyncFlow.RunAsync(() => AcquireAsync(locks, probeName));
    }

    private static async Task<string> FindNameOnNodeAsync(RedisCluster cluster, RedisServer node)
    {
        for (var number = 0; ; number++)
        {
            var name = $"probe-{number}";
            var slot = await cluster.GetSlotAsync(name);
            var primary = await cluster.GetPrimaryAsync(slot);
            if (primary == node)
                return name;
        }
    }

    // Retries while the client reports that the lock is unavailable, because it hasn't found the new primary yet.
    private static async Task<bool> IsBusyAsync(RedisLockProvider locks, string name)
    {
        var wasGranted = false;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                try
                {
                    var lease = await SeparateAsyncFlow.RunAsync(() => locks.Mutex(name).TryAcquireAsync(TimeSpan.Zero).AsTask());
                    wasGranted = lease is not null;
                    return true;
                }
                catch (LockUnavailableException)
                {
                    return false;
                }
            },
            "Redis responds");
        return !wasGranted;
    }

    private static async Task<T?> NullIfUnavailableAsync<T>(Func<Task<T?>> operation)
        where T : class
    {
        try
        {
            return await operation();
        }
        catch (LockUnavailableException)
        {
            return null;
        }
    }
}
