using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests a failover behind one DNS name, after which only new connections reach the new primary.</summary>
[Tier.System]
public sealed class OneNameFailoverTests : IAsyncLifetime
{
    private RedisBehindOneName _redis = null!;

    public async ValueTask InitializeAsync() => _redis = await RedisBehindOneName.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Fact]
    public async Task The_first_call_of_an_idle_provider_is_granted_and_no_connection_stays_with_the_former_primary()
    {
        using var log = new RecordedLog(LogLevel.Information);
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = _redis.Name.Endpoint, OperationDeadline = Clients.LongDeadline }, loggerFactory: log);
        await locks.LockAsync();

        await _redis.FailoverAsync();

        await locks.LockAsync();
        await Eventually.BecomesTrueAsync(async () => (await _redis.Former.OurConnectionsAsync()).Length == 0, "the former primary has no connection left");
        await Eventually.BecomesTrueAsync(() => log.Count("was replaced, because it reached no primary") == 1, "the replacement is logged");
    }

    [Fact]
    public async Task A_replicated_lease_is_renewed_and_its_waiter_hears_of_the_release()
    {
        var ttl = TimeSpan.FromSeconds(9);
        await using var holder = Open(options => options.Ttl = ttl);
        await using var waiter = Open();
        var held = await holder.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var waiting = waiter.Mutex("a").AcquireAsync(TimeSpan.FromMinutes(1)).AsTask();

        await _redis.FailoverAsync();

        var expiry = await ExpiryAsync();
        await Eventually.BecomesTrueAsync(async () => await ExpiryAsync() > expiry + 1000, "the lease is renewed on the new primary");
        await Eventually.BecomesTrueAsync(
            async () => (await _redis.Next.CliAsync("PUBSUB", "NUMSUB", "locks:wake:forced")).Items[1].Number == 2, "both have subscribed there");
        waiting.IsCompleted.ShouldBeFalse();
        (await held.ReleaseAsync()).ShouldBeTrue();
        (await waiting.WithPatience()).FencingToken.ShouldBeGreaterThan(held.FencingToken);

        async Task<long> ExpiryAsync() => (await _redis.Next.CliAsync("PTTL", "locks:{a}")).Number + Environment.TickCount64;
    }

    [Fact]
    public async Task Connections_that_are_cut_while_the_name_is_stale_move_when_the_name_does()
    {
        await using var locks = Open(options => options.OperationDeadline = TimeSpan.FromMilliseconds(500));
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "it is connected");

        await _redis.SwapRolesAsync();
        await _redis.Former.CliAsync("CLIENT", "KILL", "TYPE", "normal");
        await _redis.Former.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await locks.UntilRefusedAsync("only a replica responds");
        _redis.Name.ServerPort = _redis.Next.Port;

        // The search continues without further calls.
        await Eventually.BecomesTrueAsync(async () => (await _redis.Former.OurConnectionsAsync()).Length == 0, "the former primary has no connection left");
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired");
    }

    [Fact]
    public async Task An_attempt_to_reach_a_primary_that_has_vanished_does_not_hold_up_the_next_one()
    {
        await using var locks = Providers.Open($"{_redis.Name.Endpoint},connectTimeout=120000");
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "it is connected");
        await _redis.SwapRolesAsync();
        await using var vanished = await RedisServer.StartAsync();
        vanished.Pause();
        _redis.Name.ServerPort = vanished.Port;
        (await locks.CanLockAsync()).ShouldBeFalse();

        _redis.Name.ServerPort = _redis.Next.Port;

        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired");
    }

    [Fact]
    public async Task The_client_that_waits_for_replicas_moves_too()
    {
        await using var locks = Open(options => (options.ReplicaAcks, options.ReplicaTimeout) = (1, TimeSpan.FromSeconds(10)));
        await locks.LockAsync();

        await _redis.FailoverAsync();

        await locks.LockAsync();
    }

    [Fact]
    public async Task An_observer_leaves_a_former_primary_that_still_answers_its_reads()
    {
        await using var observer = Open();
        await using var changes = observer.Election("e").ObserveAsync().GetAsyncEnumerator();
        (await changes.MoveNextAsync().WithPatience()).ShouldBeTrue();

        await _redis.LeaveFormerBehindAsync();
        await using var candidate = Open();
        await using var leadership = await candidate.Election("e").CampaignAsync("new");

        // The client itself would check the role only after a minute.
        (await changes.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(40))).ShouldBeTrue();
        changes.Current.Leader!.Value.ShouldBe("new");
    }

    [Fact]
    public async Task The_spare_client_follows_a_first_one_that_has_reached_the_new_primary_by_itself()
    {
        await using var connection = Clients.Connect(_redis.Name.Endpoint);
        var first = await connection.OpenAsync();
        var id = (long)await first.GetDatabase().ExecuteAsync("CLIENT", "ID");
        await connection.UntilSpareReachesAsync(_redis.Former);

        await _redis.FailoverAsync();
        await _redis.Former.CloseAsync($"id={id}");

        await connection.UntilSpareReachesAsync(_redis.Next);
    }

    [Fact]
    public async Task An_applications_client_stays_and_the_error_names_the_cure()
    {
        await using var application = await ConnectionMultiplexer.ConnectAsync(_redis.Name.Endpoint);
        await using var locks = new RedisLockProvider(application, new RedisLockOptions { OperationDeadline = TimeSpan.FromMilliseconds(500) });

        await _redis.FailoverAsync();

        await locks.UntilRefusedAsync("set ConnectionString");
    }

    private RedisLockProvider Open(Action<RedisLockOptions>? configure = null) => Providers.Open(_redis.Name.Endpoint, options =>
    {
        options.OperationDeadline = Clients.LongDeadline;
        configure?.Invoke(options);
    });
}
