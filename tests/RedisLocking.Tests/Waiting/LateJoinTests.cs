using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Verifies that a request to join the queue that the network delays until after its ID was abandoned doesn't leave a lock that no caller holds.
/// </summary>
[Tier.System]
public sealed class LateJoinTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private Peer _a = null!;
    private Peer _b = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _a = DisposeAfterTest(await Peer.OpenAsync(Server, configure: HandoffWindows.UseExtended));
        _b = DisposeAfterTest(await Peer.OpenAsync(Server, configure: options => options.Ttl = TimeSpan.FromHours(1)));
    }

    [Fact]
    public async Task Join_that_arrives_after_its_waiter_rejoined_with_another_ID_is_swept()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var delayedJoin = _b.Network.DetainNextRequestContaining($"{Key}:queue");
        var waiting = _b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await delayedJoin.Caught.WithTestTimeout();
        await Server.UntilQueuedAsync(Key);
        await holder.DisposeAsync();
        await (await waiting.WithTestTimeout()).DisposeAsync();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);

        await ShouldAcquireAndBeSweptAsync(delayedJoin);
    }

    [Fact]
    public async Task Join_that_arrives_after_its_waiter_was_canceled_is_swept()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var delayedJoin = _b.Network.DetainNextRequestContaining($"{Key}:queue");
        var waiting = _b.Locks.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        await delayedJoin.Caught.WithTestTimeout();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        await holder.DisposeAsync();
        await Server.UntilQueuedAsync(Key, entries: 0);

        await ShouldAcquireAndBeSweptAsync(delayedJoin);
    }

    [Fact]
    public async Task Join_that_arrives_late_behind_a_holder_does_not_change_the_queue_order()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var delayedJoin = _b.Network.DetainNextRequestContaining($"{Key}:queue");
        var waiting = _b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await delayedJoin.Caught.WithTestTimeout();
        var queuedId = (await Server.UntilQueuedAsync(Key))[0];

        await delayedJoin.DeliverAsync().WithTestTimeout();
        await holder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.LeaseId.ShouldBe(queuedId);
        await Server.UntilQueuedAsync(Key, entries: 0);
        lease.ThrowIfLost();
    }

    private async Task ShouldAcquireAndBeSweptAsync(DetainedRequest delayedJoin)
    {
        var before = await GetLastTokenAsync();
        await delayedJoin.DeliverAsync().WithTestTimeout();

        // A token was issued, so the late join acquired the lock. Its TTL is an hour, so only the sweep can free it.
        (await GetLastTokenAsync()).ShouldBeGreaterThan(before);
        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()) is ["locks:token"], "the lock was released");
    }

    private async Task<long> GetLastTokenAsync() => (await Server.CliAsync("GET", "locks:token")).Number;
}
