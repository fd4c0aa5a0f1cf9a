using RedisLocking.Tests.Leases;
using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.DetachedLeases;

/// <summary>Tests how detached leases are stored in Redis, and how they interact with waiters and transactions.</summary>
[Tier.Redis]
public sealed class DetachedInRedisTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private Peer _others = null!;
    private Peer _peer = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _others = DisposeAfterTest(await Peer.OpenAsync(Server));
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    public async Task Redis_stores_the_verifier_and_token_of_a_handle_but_not_its_secret()
    {
        var lease = await _peer.Locks.Mutex("document:42", new LeaseOptions { Owner = "ann/1" }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(LongDuration).WithTestTimeout();

        var value = (await Server.CliAsync("GET", "locks:{document:42}")).Text!;
        value.ShouldMatch("^v1/~detached/0/ann%2F1/[0-9a-f]{32}/[0-9]+$");
        value.ShouldEndWith($"/{_others.Locks.Attach(handle).FencingToken}");
        (await Server.CliAsync("PTTL", "locks:{document:42}")).Number.ShouldBeInRange(1, (long)LongDuration.TotalMilliseconds);
    }

    [Fact]
    public async Task Waiter_in_the_detaching_process_acquires_the_lock_when_another_process_releases_the_handle()
    {
        var lease = await _peer.Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = _peer.Locks.Mutex("document:42").AcquireAsync(LongDuration).AsTask();
        var handle = await lease.DetachAsync(LongDuration).WithTestTimeout();
        await Server.UntilQueuedAsync("locks:{document:42}");
        waiting.IsCompleted.ShouldBeFalse();

        (await _others.Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(_others.Locks.Attach(handle).FencingToken);
    }

    [Fact]
    public async Task Transaction_can_be_guarded_by_a_lease_obtained_from_a_handle()
    {
        var originalLease = await _peer.Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await originalLease.DetachAsync(LongDuration).WithTestTimeout();
        await using var lease = await _others.Locks.Attach(handle).HoldAsync().WithTestTimeout();
        using var redis = await TransactionClient.ConnectAsync(Server);

        (await TrySaveAsync(redis, lease)).ShouldBeTrue();

        await _peer.Locks.Administration.ForceReleaseAsync("document:42").WithTestTimeout();
        await Should.ThrowAsync<LockLostException>(() => TrySaveAsync(redis, lease));
    }

    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Detached_lease_uses_the_requested_TTL_and_is_not_renewed_automatically(string kind)
    {
        var lease = await _peer.Locks.CreateLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(TimeSpan.FromHours(1)).WithTestTimeout();

        var initialRemaining = (await _others.Locks.Attach(handle).CheckAsync().WithTestTimeout()).ShouldNotBeNull();
        initialRemaining.ShouldBeInRange(TimeSpan.FromMinutes(50), TimeSpan.FromHours(1));
        await Eventually.BecomesTrueAsync(async () => await _others.Locks.Attach(handle).CheckAsync() < initialRemaining, "the remaining time decreases");
        (await _others.Locks.Attach(handle).RenewAsync().WithTestTimeout()).ShouldBeTrue();

        (await _others.Locks.CreateConflictingLock(kind, "document:42").TryAcquireAsync()).ShouldBeNull();
        (await _others.Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Upgraded_reader_is_detached_as_a_writer()
    {
        var reader = await _peer.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();

        var handle = await writer.DetachAsync(LongDuration).WithTestTimeout();

        (await _others.Locks.ReadLock("catalog").TryAcquireAsync()).ShouldBeNull();
        await using (var held = await _others.Locks.Attach(handle).HoldAsync().WithTestTimeout())
            Should.Throw<InvalidOperationException>(() => held.DowngradeAsync().AsTask());
        await Server.UntilNothingIsLeftAsync();
    }

    private static async Task<bool> TrySaveAsync(ConnectionMultiplexer redis, ILockLease lease)
    {
        var transaction = redis.GetDatabase().CreateTransaction();
        await lease.GuardAsync(transaction);
        _ = transaction.StringSetAsync("text", "saved");
        return await transaction.ExecuteAsync();
    }
}
