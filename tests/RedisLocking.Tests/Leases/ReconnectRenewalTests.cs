using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that a reconnect or a failover renews all leases. Their TTL is so long that no regular renewal is due during a test.</summary>
[Tier.System]
public sealed class ReconnectRenewalTests
{
    private static readonly TimeSpan LongTtl = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Holder_detects_the_loss_when_it_reconnects_to_a_server_without_its_data(bool isLimitedByMaxHold)
    {
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server, configure: options => options.Ttl = LongTtl);
        var leaseOptions = new LeaseOptions { MaxHold = isLimitedByMaxHold ? LongTtl / 2 : null };
        await using var mutex = await peer.Locks.Mutex("import", leaseOptions).AcquireAsync(TimeSpan.Zero);
        await using var permit = await peer.Locks.Semaphore("exports", 2, leaseOptions).AcquireAsync(TimeSpan.Zero);

        await server.RestartAsync();

        await Eventually.BecomesTrueAsync(() => mutex.Lost.IsCancellationRequested && permit.Lost.IsCancellationRequested, "both leases are lost");
    }

    [Fact]
    public async Task Leases_remain_valid_after_a_reconnect_to_a_server_that_still_has_them()
    {
        const int leaseCount = 1000;
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server, configure: options => options.Ttl = LongTtl);
        var acquisitions = Enumerable.Range(0, leaseCount).Select(number => peer.Locks.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask());
        var leases = await Task.WhenAll(acquisitions);

        await server.CliAsync("CLIENT", "KILL", "TYPE", "normal");

        await Eventually.BecomesTrueAsync(() => CountRenewals() >= leaseCount, "all leases are renewed");
        var wereHeld = await Task.WhenAll(leases.Select(lease => lease.ReleaseAsync().AsTask()));
        wereHeld.ShouldAllBe(wasHeld => wasHeld);

        double CountRenewals() => peer.Measured.Sum("redislocking.renewals", "redislocking.lock.kind=mutex redislocking.result=renewed");
    }

    [Fact]
    public async Task Holder_detects_the_loss_after_a_failover_without_a_connection_failure()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 3, withReplicas: true, nodeTimeout: TimeSpan.FromMinutes(1));
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{cluster.ConnectionString},connectTimeout=60000,asyncTimeout=60000");
        var failures = 0;
        client.ConnectionFailed += (_, _) => Interlocked.Increment(ref failures);
        await using var locks = new RedisLockProvider(client, new RedisLockOptions { Ttl = LongTtl, OperationDeadline = TimeSpan.FromSeconds(30) });
        await using var lease = await locks.Mutex("import").AcquireAsync(TimeSpan.Zero);
        await locks.UntilProbesCompleteAsync();
        var primary = await cluster.GetPrimaryAsync(await cluster.GetSlotAsync("import"));

        // Simulate a promoted server that lacks the lock. The client detects the failover when a command is redirected.
        (await primary.CliAsync("DEL", "locks:{import}")).Number.ShouldBe(1);
        await cluster.SwitchOverAsync(primary);

        // For five seconds after it connects, the oldest supported client follows a redirect without refreshing the roles, and rejects a redirected
        // write. It's redirected only once for each slot, so each read has a new key.
        var keyNumber = 0;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await client.GetDatabase().StringGetAsync($"redirected:{keyNumber++}");
                return lease.Lost.IsCancellationRequested;
            },
            "the lease is lost");
        failures.ShouldBe(0);
    }
}
