using Medallion.Threading;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using RedLockNet;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the adapters on providers with a <c>RestartHoldOff</c>, which the old libraries don't have.</summary>
[Tier.System]
public sealed class HoldOffTests : IDisposable
{
    private const string HoldOffSkippedMessage = "they vote without waiting";

    private static readonly TimeSpan ShortDuration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private readonly RecordedLog _log = new(LogLevel.Warning);

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Hold_off_is_skipped_for_servers_that_only_the_old_library_used_but_not_after_a_flush()
    {
        await using var servers = await ThreeServers.StartAsync();
        await servers.WaitForUptimeAsync(ShortDuration);
        await using var locks = CreateQuorum(servers, ShortDuration);
        using var factory = new DistributedLockFactory(locks);

        var redLocks = await Task.WhenAll(Enumerable.Range(0, 20).Select(number => factory.CreateLockAsync($"first:{number}", LongDuration)));

        redLocks.ShouldAllBe(redLock => redLock.IsAcquired);
        await using var otherLocks = CreateQuorum(servers, ShortDuration);
        using var otherFactory = new DistributedLockFactory(otherLocks) { DefaultWait = TimeSpan.Zero };
        (await otherFactory.CreateLockAsync("first:0", LongDuration)).Status.ShouldBe(RedLockStatus.Conflicted);
        await Task.WhenAll(redLocks.Select(redLock => redLock.DisposeAsync().AsTask()));
        _log.Count(HoldOffSkippedMessage).ShouldBe(1);

        // Resetting the statistics hides the data loss, but both providers remember that the servers have voted before.
        foreach (var server in servers.All)
        {
            await server.CliAsync("FLUSHALL");
            await server.CliAsync("CONFIG", "RESETSTAT");
        }

        (await factory.CreateLockAsync("second", LongDuration)).Status.ShouldBe(RedLockStatus.NoQuorum);
        (await otherFactory.CreateLockAsync("second", LongDuration)).Status.ShouldBe(RedLockStatus.NoQuorum);
    }

    [Fact]
    public async Task Hold_off_applies_to_recently_started_servers()
    {
        await using var servers = await ThreeServers.StartAsync();
        await using var locks = CreateQuorum(servers, LongDuration);
        using var factory = new DistributedLockFactory(locks);

        (await factory.CreateLockAsync("report", LongDuration)).Status.ShouldBe(RedLockStatus.NoQuorum);
    }

    [Fact]
    public async Task Hold_off_applies_without_an_adapter_or_if_a_server_might_have_lost_data()
    {
        await using var servers = await ThreeServers.StartAsync();
        await servers.WaitForUptimeAsync(ShortDuration);
        await using (var withoutAdapter = CreateQuorum(servers, ShortDuration, "plain"))
            await Should.ThrowAsync<LockUnavailableException>(async () => await withoutAdapter.Mutex("report").TryAcquireAsync());

        // A token counter shows that RedisLocking has used the server before.
        await servers.All[0].CliAsync("SET", "counted:token", "7");
        await AssertHoldOffIsNotSkippedAsync("counted");

        await servers.All[1].CliAsync("FLUSHALL");
        await AssertHoldOffIsNotSkippedAsync("flushed");

        // Hide the flush, so that the promotion of a replica is the only remaining sign of data loss.
        await servers.All[1].CliAsync("CONFIG", "RESETSTAT");
        await servers.All[2].CliAsync("REPLICAOF", "127.0.0.1", servers.All[1].Endpoint.Split(':')[1]);
        await servers.All[2].CliAsync("REPLICAOF", "NO", "ONE");
        await AssertHoldOffIsNotSkippedAsync("promoted");

        async Task AssertHoldOffIsNotSkippedAsync(string prefix)
        {
            await using var locks = CreateQuorum(servers, ShortDuration, prefix);
            using var factory = new DistributedLockFactory(locks);
            await using var redLock = await factory.CreateLockAsync("report", LongDuration);
            _log.Count(HoldOffSkippedMessage).ShouldBe(0, prefix);
        }
    }

    [Fact]
    public async Task Expiry_is_limited_to_the_hold_off_on_a_quorum()
    {
        await using var servers = await ThreeServers.StartAsync();
        await using var locks = CreateQuorum(servers, TimeSpan.FromMinutes(1));
        await locks.InitializeAsync();
        using var old = new TestLocks();
        using var factory = new DistributedLockFactory(locks.TogetherWith(new DistributedSynchronizationProvider(old)));

        await using var redLock = await factory.CreateLockAsync("red", LongDuration);
        await using var handle = await new DistributedSynchronizationProvider(locks, new LeaseOptions { Ttl = LongDuration }).AcquireLockAsync("other");

        redLock.IsAcquired.ShouldBeTrue();

        // The TTLs must be close to the hold-off of 1 minute, instead of the requested 5 minutes.
        foreach (var key in new[] { "locks:{red}", "locks:{other}" })
        {
            var ttls = await Task.WhenAll(servers.All.Select(server => server.CliAsync("PTTL", key)));
            ttls.Max(reply => reply.Number).ShouldBeInRange(30_001, 60_000);
        }
    }

    [Fact]
    public async Task Expiry_longer_than_the_hold_off_is_accepted_on_a_single_server()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = server.ConnectionString,
            RestartHoldOff = TimeSpan.FromMinutes(1),
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
        await locks.InitializeAsync();
        using var factory = new DistributedLockFactory(locks);

        await using var redLock = await factory.CreateLockAsync("report", LongDuration);

        redLock.IsAcquired.ShouldBeTrue();
    }

    private RedisQuorumLockProvider CreateQuorum(ThreeServers servers, TimeSpan holdOff, string prefix = "locks") => new(
        new RedisLockOptions
        {
            Quorum = servers.Addresses,
            RestartHoldOff = holdOff,
            Ttl = ShortDuration,
            KeyPrefix = prefix,
            OperationDeadline = TimeSpan.FromSeconds(30),
        },
        loggerFactory: _log);
}
