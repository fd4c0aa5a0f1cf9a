using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

[Tier.System]
public sealed class FirstConnectionTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Waiting_caller_acquires_the_lock_if_the_first_connection_takes_longer_than_the_deadline()
    {
        var mutex = CreateMutex($"{Server.Endpoint},connectTimeout=60000", maxOutage: LongWait);
        Server.Pause();
        var waiting = mutex.AcquireAsync(LongWait).AsTask();
        await Should.ThrowAsync<LockUnavailableException>(() => mutex.TryAcquireAsync().WithTestTimeout());

        Server.Resume();

        await using var lease = await waiting.WithTestTimeout();
        lease.ThrowIfLost();
    }

    [Fact]
    public async Task Call_that_fails_while_the_client_is_connecting_reports_the_address()
    {
        Server.Pause();
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = $"{Server.Endpoint},connectTimeout=600000" });

        await locks.UntilUnavailableAsync($"there is no connection to Redis at {Server.Endpoint} yet");

        Server.Resume();
    }

    [Fact]
    public async Task Wait_for_the_first_connection_is_limited_by_MaxOutage()
    {
        var mutex = CreateMutex($"{Server.Endpoint},connectTimeout=600000", maxOutage: TimeSpan.FromSeconds(1));
        Server.Pause();

        await Should.ThrowAsync<LockUnavailableException>(() => mutex.AcquireAsync(LongWait).WithTestTimeout());

        Server.Resume();
    }

    [Fact]
    public async Task Wrong_password_fails_a_waiting_caller_without_waiting_for_MaxOutage()
    {
        var server = DisposeAfterTest(await RedisServer.StartAsync(new RedisServerOptions { Password = "right" }));
        var mutex = CreateMutex($"{server.Endpoint},password=wrong", maxOutage: LongWait);

        await Should.ThrowAsync<LockUnavailableException>(() => mutex.AcquireAsync(LongWait).WithTestTimeout());
    }

    [Theory]
    [InlineData("")]
    [InlineData(",serviceName=primary")]
    public async Task Refused_connection_fails_a_waiting_caller_without_waiting_for_the_connect_timeout(string sentinelSetting)
    {
        await Server.KillAsync();
        var mutex = CreateMutex($"{Server.Endpoint},connectTimeout=120000{sentinelSetting}", maxOutage: LongWait);

        await Should.ThrowAsync<LockUnavailableException>(() => mutex.AcquireAsync(LongWait).WithTestTimeout());
    }

    private IDistributedLock CreateMutex(string connectionString, TimeSpan maxOutage)
    {
        var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = connectionString, MaxOutage = maxOutage });
        return DisposeAfterTest(locks).Mutex("migration");
    }
}
