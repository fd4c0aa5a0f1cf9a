using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests when the RedLock.net adapter reacquires a lost lock. <see cref="Differential.DifferentialTests"/> covers deleted keys.</summary>
[Tier.System]
public sealed class RecoveryTests(RedisServerFixture redis) : IDisposable
{
    private const int LockReacquiredEvent = 71;

    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan NextAttemptDelay = Expiry / 2;

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly string _name = Guid.NewGuid().ToString("N");

    /// <summary>Gets the Redis key of the lock. The key prefix is also the lock name.</summary>
    private string Key => $"{_name}:{{{_name}}}";

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task RedLock_is_reacquired_after_an_outage_that_outlasts_its_expiry()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = server.ConnectionString }, loggerFactory: _log);
        var redLock = await AcquireAsync(locks);
        var lockId = redLock.LockId;

        await server.KillAsync();
        await WaitForStatusAsync(redLock, RedLockStatus.NoQuorum);
        await server.RestartAsync();

        await WaitForReacquisitionAsync(redLock);
        redLock.LockId.ShouldBe(lockId);
        (await locks.Administration.FindAsync(_name)).ShouldNotBeNull();
        await redLock.DisposeAsync();
        (await locks.Administration.FindAsync(_name)).ShouldBeNull();
    }

    [Fact]
    public async Task RedLock_is_reacquired_after_a_rolling_restart_of_a_quorum_but_a_lease_stays_lost()
    {
        await using var servers = await ThreeServers.StartAsync();
        var options = new RedisLockOptions { Quorum = servers.Addresses, RestartHoldOff = Expiry, Ttl = Expiry, OperationDeadline = TestTimeouts.ServerCall };
        await using var locks = new RedisQuorumLockProvider(options, loggerFactory: _log);
        await locks.InitializeAsync();
        await using var redLock = await AcquireAsync(locks);
        await using var lease = await locks.Mutex("lease").AcquireAsync(TestTimeouts.ServerCall);

        foreach (var server in servers.All.Take(2))
        {
            await server.KillAsync();
            await server.RestartAsync();

            // Let the restart hold-off, which equals the expiry, pass before the next server restarts.
            await Task.Delay(Expiry * 2);
        }

        await lease.Lost.WaitForCancellationAsync();
        await WaitForReacquisitionAsync(redLock);
    }

    [Fact]
    public async Task RedLock_is_reacquired_in_both_libraries_when_TogetherWith_is_used()
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        using var original = RedLockFactory.Create([new RedLockMultiplexer(connection)]);
        await using var locks = CreateProvider();
        await using var redLock = await AcquireAsync(locks.TogetherWith(original));

        // Delete the lock in both libraries.
        await redis.Server.CliAsync("DEL", Key, $"redlock:{_name}");

        await WaitForReacquisitionAsync(redLock);
        (await redis.Server.CliAsync("EXISTS", Key, $"redlock:{_name}")).Number.ShouldBe(2);
    }

    [Fact]
    public async Task RedLock_is_not_reacquired_after_MaxHold()
    {
        await using var locks = CreateProvider(maxHold: Expiry);
        await using var redLock = await AcquireAsync(locks);

        await WaitForStatusAsync(redLock, RedLockStatus.Expired);

        await ShouldStayFreeAsync(locks);
        redLock.Status.ShouldBe(RedLockStatus.Expired);
    }

    [Fact]
    public async Task RedLock_is_not_reacquired_after_a_forced_release()
    {
        await using var locks = CreateProvider();

        // With this expiry, the notification arrives long before a renewal could find the key missing.
        await using var redLock = await AcquireAsync(locks, TimeSpan.FromMinutes(5));
        await Eventually.BecomesTrueAsync(
            async () => (await redis.Server.CliAsync("PUBSUB", "CHANNELS", $"{_name}:*forced*")).Items.Count > 0, "the provider had subscribed");

        await locks.Administration.ForceReleaseAsync(_name);

        await WaitForStatusAsync(redLock, RedLockStatus.Expired);
        await ShouldStayFreeAsync(locks);
    }

    [Fact]
    public async Task RedLock_is_not_reacquired_after_it_is_disposed()
    {
        await using var locks = CreateProvider();
        var redLock = await AcquireAsync(locks);

        // Simulate another holder, so that the adapter loses the lock and keeps trying to reacquire it.
        var competingLeaseId = redLock.LockId + "0";
        await redis.Server.CliAsync("SET", Key, competingLeaseId, "PX", "300000");
        await WaitForStatusAsync(redLock, RedLockStatus.Conflicted);
        redLock.InstanceSummary.Conflicted.ShouldBe(1);

        await redLock.DisposeAsync();
        await redis.Server.CliAsync("DEL", Key);

        await ShouldStayFreeAsync(locks);
        redLock.Status.ShouldBe(RedLockStatus.Unlocked);
    }

    private static Task WaitForStatusAsync(IRedLock redLock, RedLockStatus status) =>
        Eventually.BecomesTrueAsync(() => redLock.Status == status, $"the status was {status}");

    // The lock name is also the key prefix, so that each test has its own notification channel on the shared server.
    private RedisLockProvider CreateProvider(TimeSpan? maxHold = null) => new(
        new RedisLockOptions
        {
            ConnectionString = redis.Server.ConnectionString,
            KeyPrefix = _name,
            OperationDeadline = TestTimeouts.ServerCall,
            MaxHold = maxHold,
        },
        loggerFactory: _log);

    private async Task<IRedLock> AcquireAsync(ILockProvider locks, TimeSpan? expiry = null)
    {
        using var factory = new DistributedLockFactory(locks);
        var redLock = await factory.CreateLockAsync(_name, expiry ?? Expiry, TestTimeouts.ServerCall, TimeSpan.FromMilliseconds(100));
        redLock.IsAcquired.ShouldBeTrue();
        return redLock;
    }

    private Task WaitForReacquisitionAsync(IRedLock redLock) =>
        Eventually.BecomesTrueAsync(() => _log.CountEvent(LockReacquiredEvent) > 0 && redLock.IsAcquired, "the lock was reacquired");

    private async Task ShouldStayFreeAsync(RedisLockProvider locks)
    {
        await Task.Delay(NextAttemptDelay);
        (await locks.Administration.FindAsync(_name)).ShouldBeNull();
        _log.CountEvent(LockReacquiredEvent).ShouldBe(0);
    }
}
