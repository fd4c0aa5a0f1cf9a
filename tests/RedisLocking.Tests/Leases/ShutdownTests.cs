using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Leases;

/// <summary>
/// Verifies that shutdown rejects new acquisitions, fails waiters, and signals Lost. A lease is released when its owner finishes, and otherwise
/// expires.
/// </summary>
[Tier.System]
public sealed class ShutdownTests(RedisServerFixture redis)
{
    private readonly string _prefix = Providers.NewPrefix();

    [Fact]
    public async Task Disposing_signals_Lost_and_waits_for_the_owner_to_release()
    {
        var locks = Open();
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var released = false;
        var owner = Task.Run(async () =>
        {
            await lease.UntilLostAsync(TimeSpan.FromSeconds(20));
            released = await lease.ReleaseAsync();
        });

        await locks.DisposeAsync();

        await owner.WaitAsync(TimeSpan.FromSeconds(20));
        released.ShouldBeTrue();
        (await redis.Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }

    [Fact]
    public async Task Unreleased_lease_keeps_its_lock_until_its_TTL_expires_after_the_provider_is_disposed()
    {
        var locks = Open(TimeSpan.FromSeconds(3));
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        await locks.DisposeAsync();

        lease.Lost.IsCancellationRequested.ShouldBeTrue();
        (await redis.Server.CliAsync("GET", $"{_prefix}:{{order:42}}")).Text.ShouldBe(lease.LeaseId);
        var failure = await Should.ThrowAsync<LockUnavailableException>(async () => await lease.ReleaseAsync());
        failure.Message.ShouldContain("might stay held until its TTL expires");
        await lease.DisposeAsync();
    }

    [Fact]
    public async Task Waiter_fails_when_the_provider_is_closed()
    {
        await using var other = Open();
        await using var held = await other.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var locks = Open();
        var waiter = locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMinutes(5)).AsTask();

        // Allow time for the caller to start waiting.
        await Task.Delay(50);

        await locks.DisposeAsync();

        var failure = await Should.ThrowAsync<LockUnavailableException>(() => waiter.WaitAsync(TimeSpan.FromSeconds(20)));
        failure.Message.ShouldContain("provider was closed");
    }

    [Fact]
    public async Task Disposed_provider_throws_ObjectDisposedException_and_can_be_disposed_again()
    {
        var locks = Open();
        var mutex = locks.Mutex("order:42");
        await locks.DisposeAsync();
        await locks.DisposeAsync();
        locks.Dispose();

        Should.Throw<ObjectDisposedException>(() => locks.Mutex("order:42")).ObjectName.ShouldContain(nameof(RedisLockProvider));
        (await Should.ThrowAsync<ObjectDisposedException>(async () => await mutex.TryAcquireAsync())).ObjectName.ShouldContain(nameof(ILockProvider));
    }

    [Fact]
    public async Task Application_managed_connection_stays_open_and_is_unsubscribed_after_disposal()
    {
        await using var server = await RedisServer.StartAsync();
        using var connection = await ConnectionMultiplexer.ConnectAsync(server.Endpoint);
        var locks = new RedisLockProvider(connection, new RedisLockOptions { OperationDeadline = TestTimeouts.ServerCall });
        await using (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero))
        {
            await Eventually.BecomesTrueAsync(
                async () => (await server.CliAsync("PUBSUB", "CHANNELS", "locks:*")).Items.Count == 2,
                "the provider is subscribed to handoffs and forced releases");
        }

        await locks.DisposeAsync();

        (await server.CliAsync("PUBSUB", "CHANNELS", "locks:*")).Items.ShouldBeEmpty();
        (await connection.GetDatabase().PingAsync()).ShouldBeGreaterThan(TimeSpan.Zero);
    }

    [Fact]
    public async Task Provider_with_an_unreachable_server_closes_without_waiting_for_another_deadline()
    {
        await using var server = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(server.Port);
        var locks = Providers.Open(network.Endpoint, options => options.OperationDeadline = TimeSpan.FromMinutes(1));
        var lease = await locks.Mutex("held").AcquireAsync(TimeSpan.FromSeconds(30));

        // The reply to the release is lost, so the lease ID is swept. The sweep waits for a connection until its deadline.
        var cut = network.CutAfterNextRequestContaining("{held}");
        await network.RefuseConnectionsAsync();
        await Should.ThrowAsync<LockUnavailableException>(async () => await lease.ReleaseAsync());
        await cut.WithTestTimeout();

        await locks.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Disposing_a_provider_that_never_connected_completes_without_an_error()
    {
        var locks = Providers.Open("127.0.0.1:1");
        await locks.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(10));
    }

    private RedisLockProvider Open(TimeSpan? deadline = null) =>
        Providers.Open(redis.Server, options =>
        {
            options.KeyPrefix = _prefix;
            options.OperationDeadline = deadline ?? TimeSpan.FromSeconds(10);
        });
}
