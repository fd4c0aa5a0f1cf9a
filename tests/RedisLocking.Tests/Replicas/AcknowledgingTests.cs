using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Replicas;

/// <summary>
/// Tests the interval between an acquisition and its acknowledgment by replicas. Only the connection that waits for replicas uses the proxy.
/// </summary>
[Tier.System]
public sealed class AcknowledgingTests : IAsyncLifetime
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // This is shorter than the deadline of an acknowledgment, which is ReplicaTimeout plus OperationDeadline.
    private static readonly TimeSpan ShortTtl = TestTimeouts.ServerCall;

    private readonly ManualTime _time = new();
    private PrimaryWithReplicas _servers = null!;
    private TcpProxy _network = null!;
    private ConnectionMultiplexer _connection = null!;
    private RedisLockProvider _locks = null!;

    public async ValueTask InitializeAsync()
    {
        _servers = await PrimaryWithReplicas.StartAsync();
        _network = TcpProxy.Start(_servers.Primary.Port);
        _connection = await ConnectionMultiplexer.ConnectAsync(_servers.Primary.ConnectionString);
        _locks = Open(_network.Endpoint);
        await _locks.WarmUpAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _network.PassReplies();
        _locks.Dispose();
        await _connection.CloseAsync();
        _connection.Dispose();
        await _network.DisposeAsync();
        await _servers.DisposeAsync();
    }

    [Fact]
    public async Task Cancellation_during_acknowledgment_releases_the_lock()
    {
        using var cancellation = new CancellationTokenSource();
        var canceled = await StartUnacknowledgedAcquireAsync(LongWait, cancellationToken: cancellation.Token);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => canceled.WithTestTimeout());
        _network.PassReplies();
        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Cancellation_during_acknowledgment_leaves_the_lock_to_the_next_local_waiter()
    {
        using var cancellation = new CancellationTokenSource();
        var canceled = await StartUnacknowledgedAcquireAsync(LongWait, cancellationToken: cancellation.Token);
        var next = _locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => canceled.WithTestTimeout());
        next.IsCompleted.ShouldBeFalse();
        _network.PassReplies();

        (await (await next.WithTestTimeout()).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Caller_whose_wait_expires_during_acknowledgment_still_acquires_the_lock()
    {
        var waiting = await StartUnacknowledgedAcquireAsync(TimeSpan.FromMilliseconds(50));

        // Let the wait expire while the acknowledgment is held back.
        _time.Advance(TimeSpan.FromMilliseconds(200));
        waiting.IsCompleted.ShouldBeFalse();

        _network.PassReplies();

        (await (await waiting.WithTestTimeout()).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task TryAcquire_during_acknowledgment_gets_a_conflict_when_the_acknowledgment_succeeds()
    {
        var first = await StartUnacknowledgedAcquireAsync(LongWait);
        var second = _locks.Mutex("order:42").TryAcquireAsync().AsTask();
        second.IsCompleted.ShouldBeFalse();

        _network.PassReplies();

        (await second.WithTestTimeout()).ShouldBeNull();
        (await (await first.WithTestTimeout()).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task TryAcquire_during_acknowledgment_throws_when_the_acknowledgment_fails()
    {
        using var locks = Open(_network.Endpoint, replicaTimeout: TimeSpan.FromSeconds(1));
        await locks.WarmUpAsync();
        _servers.Replicas[0].Pause();
        var first = await StartUnacknowledgedAcquireAsync(TimeSpan.Zero, locks: locks);
        var second = locks.Mutex("order:42").TryAcquireAsync().AsTask();

        _network.PassReplies();

        await Should.ThrowAsync<LockUnavailableException>(() => first.WithTestTimeout());
        await Should.ThrowAsync<LockUnavailableException>(() => second.WithTestTimeout());
        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Closing_the_provider_during_acknowledgment_fails_the_waiter_and_releases_the_lock()
    {
        var waiting = await StartUnacknowledgedAcquireAsync(LongWait);

        var closing = _locks.DisposeAsync().AsTask();

        (await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout())).Message.ShouldContain("the provider was closed");
        _network.PassReplies();
        await closing.WithTestTimeout();
        (await _servers.Primary.GetKeysAsync()).ShouldNotContain(Key);
    }

    [Fact]
    public async Task Acquire_fails_when_the_TTL_expires_during_acknowledgment()
    {
        var waiting = await StartUnacknowledgedAcquireAsync(TimeSpan.Zero, ShortTtl);
        await ExpireLockAsync();

        _network.PassReplies();

        (await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout())).Message.ShouldContain("longer than the TTL");
    }

    [Fact]
    public async Task Waiting_caller_retries_when_the_TTL_expires_during_acknowledgment()
    {
        var waiting = await StartUnacknowledgedAcquireAsync(LongWait, ShortTtl);
        await ExpireLockAsync();
        var expiredToken = (await _servers.Primary.CliAsync("GET", "locks:token")).Number;

        _network.PassReplies();

        await using var lease = await _time.AdvanceSlowlyUntilAsync(waiting.WithTestTimeout());
        lease.FencingToken.Value.ShouldBeGreaterThan(expiredToken);
    }

    [Fact]
    public async Task Acknowledgment_is_retried_after_its_connection_is_restored()
    {
        var cut = _network.CutAfterNextRequestContaining("WAIT");

        var lease = await _time.AdvanceSlowlyUntilAsync(_locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout());

        await cut.WithTestTimeout();
        foreach (var replica in _servers.Replicas)
            (await replica.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId);
    }

    [Fact]
    public async Task Acquire_fails_and_the_lock_is_swept_when_the_acknowledgment_gets_no_reply()
    {
        var acquiring = await StartUnacknowledgedAcquireAsync(TimeSpan.Zero, ttl: LongWait);

        (await Should.ThrowAsync<LockUnavailableException>(() => _time.AdvanceQuicklyUntilAsync(acquiring.WithTestTimeout())))
            .Message.ShouldContain("it is unknown whether replicas have acknowledged it");

        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Acknowledgment_fails_on_a_server_other_than_the_one_that_granted_the_lock()
    {
        await using var another = await RedisServer.StartAsync();
        using var locks = Open(another.ConnectionString, replicaTimeout: TimeSpan.FromMilliseconds(50));

        (await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()))
            .Message.ShouldContain("does not have the lease");

        await _servers.UntilNoLockIsLeftAsync();
    }

    [Fact]
    public async Task Acquire_reports_a_missing_permission_when_WAIT_is_denied()
    {
        await _servers.Primary.CliAsync("ACL", "SETUSER", "default", "-wait");

        (await Should.ThrowAsync<LockUnavailableException>(() => _locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()))
            .Message.ShouldContain("the Redis user lacks a permission");

        await _servers.UntilNoLockIsLeftAsync();
    }

    /// <summary>Starts an acquire that Redis grants, and holds back its acknowledgment.</summary>
    private async Task<Task<ILockLease>> StartUnacknowledgedAcquireAsync(
        TimeSpan wait, TimeSpan? ttl = null, RedisLockProvider? locks = null, CancellationToken cancellationToken = default)
    {
        _network.HoldReplies();
        var waitsBefore = await _servers.CountCallsAsync("wait");
        var acquiring = (locks ?? _locks).Mutex("order:42", new LeaseOptions { Ttl = ttl }).AcquireAsync(wait, cancellationToken).AsTask();
        await Eventually.BecomesTrueAsync(async () => await _servers.CountCallsAsync("wait") > waitsBefore, "Redis has run the acknowledgment");
        return acquiring;
    }

    /// <summary>Expires the lock in Redis and on the provider's clock.</summary>
    private async Task ExpireLockAsync()
    {
        await _servers.Primary.CliAsync("DEL", Key);
        _time.Advance(ShortTtl);
    }

    private RedisLockProvider Open(string connectionString, TimeSpan? replicaTimeout = null) => new(
        _connection,
        new RedisLockOptions
        {
            ConnectionString = connectionString,
            ReplicaAcks = 2,
            ReplicaTimeout = replicaTimeout ?? TimeSpan.FromSeconds(3),
            OperationDeadline = TestTimeouts.ServerCall,
        },
        _time);
}
