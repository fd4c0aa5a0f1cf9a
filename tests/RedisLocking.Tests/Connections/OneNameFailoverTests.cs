using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests a failover behind one DNS name, after which only new connections reach the new primary.</summary>
[Tier.System]
public sealed class OneNameFailoverTests : IAsyncLifetime
{
    private SingleEndpointRedis _redis = null!;

    public async ValueTask InitializeAsync() => _redis = await SingleEndpointRedis.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Fact]
    public async Task First_call_after_a_DNS_failover_succeeds_and_no_connection_stays_on_the_previous_primary()
    {
        using var log = new RecordedLog(LogLevel.Information);
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = _redis.Proxy.Endpoint, OperationDeadline = Clients.LongDeadline }, loggerFactory: log);
        await locks.AcquireAndReleaseAsync();

        await _redis.FailoverAsync();

        await locks.AcquireAndReleaseAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await _redis.InitialPrimary.GetLibraryConnectionsAsync()).Length == 0, "the previous primary has no connection left");
        await Eventually.BecomesTrueAsync(() => log.Count("was replaced, because it reached no primary") == 1, "the replacement is logged");
    }

    [Fact]
    public async Task Lease_is_renewed_and_its_waiter_is_notified_after_a_DNS_failover()
    {
        var ttl = TimeSpan.FromSeconds(9);
        await using var holder = Open(options => options.Ttl = ttl);
        await using var waiter = Open();
        var held = await holder.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var waiting = waiter.Mutex("a").AcquireAsync(TimeSpan.FromMinutes(1)).AsTask();

        await _redis.FailoverAsync();

        var expiration = await GetExpirationAsync();
        await Eventually.BecomesTrueAsync(async () => await GetExpirationAsync() > expiration + 1000, "the lease is renewed on the new primary");
        await Eventually.BecomesTrueAsync(
            async () => (await _redis.InitialReplica.CliAsync("PUBSUB", "NUMSUB", "locks:wake:forced")).Items[1].Number == 2, "both providers are subscribed");
        waiting.IsCompleted.ShouldBeFalse();
        (await held.ReleaseAsync()).ShouldBeTrue();
        (await waiting.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(held.FencingToken);

        // Returns the expiration time on the local clock. Unlike the remaining TTL, it changes only when the lease is renewed.
        async Task<long> GetExpirationAsync() => (await _redis.InitialReplica.CliAsync("PTTL", "locks:{a}")).Number + Environment.TickCount64;
    }

    [Fact]
    public async Task Client_moves_to_the_new_primary_when_a_stale_DNS_name_is_updated()
    {
        await using var locks = Open(options => options.OperationDeadline = TimeSpan.FromMilliseconds(500));
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "the provider is connected");

        // The proxy represents the DNS name. It still points to the previous primary when the clients reconnect, and is updated only later.
        await _redis.SwapRolesAsync();
        await _redis.InitialPrimary.CliAsync("CLIENT", "KILL", "TYPE", "normal");
        await _redis.InitialPrimary.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await locks.UntilUnavailableAsync("only a replica responds");
        _redis.Proxy.ServerPort = _redis.InitialReplica.Port;

        // The search continues without further calls.
        await Eventually.BecomesTrueAsync(
            async () => (await _redis.InitialPrimary.GetLibraryConnectionsAsync()).Length == 0, "the previous primary has no connection left");
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired");
    }

    [Fact]
    public async Task Attempt_to_reach_an_unresponsive_primary_does_not_delay_the_next_attempt()
    {
        await using var locks = Providers.Open($"{_redis.Proxy.Endpoint},connectTimeout=120000");
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "the provider is connected");
        await _redis.SwapRolesAsync();
        await using var unresponsive = await RedisServer.StartAsync();
        unresponsive.Pause();
        _redis.Proxy.ServerPort = unresponsive.Port;
        (await locks.CanLockAsync()).ShouldBeFalse();

        _redis.Proxy.ServerPort = _redis.InitialReplica.Port;

        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired");
    }

    [Fact]
    public async Task ReplicaAcks_client_moves_to_the_new_primary_after_a_DNS_failover()
    {
        await using var locks = Open(options =>
        {
            options.ReplicaAcks = 1;
            options.ReplicaTimeout = TimeSpan.FromSeconds(10);
        });
        await locks.AcquireAndReleaseAsync();

        await _redis.FailoverAsync();

        await locks.AcquireAndReleaseAsync();
    }

    [Fact]
    public async Task Observer_leaves_a_previous_primary_that_still_serves_reads()
    {
        await using var observer = Open();
        await using var changes = observer.Election("e").ObserveAsync().GetAsyncEnumerator();

        // Read the initial state, so that the next read waits for a change.
        (await changes.MoveNextAsync().WithTestTimeout()).ShouldBeTrue();

        await _redis.FailoverWithStaleReplicaAsync();
        await using var candidate = Open();
        await using var leadership = await candidate.Election("e").CampaignAsync("new");

        // The client itself would check the role only after a minute.
        (await changes.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(40))).ShouldBeTrue();
        changes.Current.Leader!.Value.ShouldBe("new");
    }

    [Fact]
    public async Task Spare_client_follows_a_main_client_that_reconnected_to_the_new_primary()
    {
        await using var connection = Clients.Connect(_redis.Proxy.Endpoint);
        var mainClient = await connection.OpenAsync();
        var id = (long)await mainClient.GetDatabase().ExecuteAsync("CLIENT", "ID");
        await connection.UntilSpareReachesAsync(_redis.InitialPrimary);

        await _redis.FailoverAsync();
        await _redis.InitialPrimary.KillConnectionAsync($"id={id}");

        await connection.UntilSpareReachesAsync(_redis.InitialReplica);
    }

    [Fact]
    public async Task Application_client_stays_on_the_previous_primary_and_the_error_includes_the_remedy()
    {
        await using var application = await ConnectionMultiplexer.ConnectAsync(_redis.Proxy.Endpoint);
        await using var locks = new RedisLockProvider(application, new RedisLockOptions { OperationDeadline = TimeSpan.FromMilliseconds(500) });

        await _redis.FailoverAsync();

        await locks.UntilUnavailableAsync("set ConnectionString");
    }

    private RedisLockProvider Open(Action<RedisLockOptions>? configure = null) => Providers.Open(_redis.Proxy.Endpoint, options =>
    {
        options.OperationDeadline = Clients.LongDeadline;
        configure?.Invoke(options);
    });
}
