using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Mutexes;

/// <summary>Verifies that an acquire whose reply is lost is either recovered or swept, and never blocks the lock for a full TTL.</summary>
[Tier.System]
public sealed class AmbiguousAcquireTests : DedicatedRedisTestBase
{
    private TcpProxy _proxy = null!;
    private RedisLockProvider _locks = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        var peer = DisposeAfterTest(await Peer.OpenForLostRepliesAsync(Server));
        _proxy = peer.Network;
        _locks = peer.Locks;
    }

    [Fact]
    public async Task Acquire_is_recovered_when_the_connection_drops_before_its_reply()
    {
        var cut = _proxy.CutAfterNextRequestContaining("{order:42}");

        await using var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).AsTask().WaitAsync(TimeSpan.FromSeconds(30));

        await cut.WithTestTimeout();
        (await Server.CliAsync("GET", "locks:{order:42}")).Text.ShouldBe(lease.LeaseId);
        (await Server.CliAsync("GET", "locks:token")).Text.ShouldBe(lease.FencingToken.ToString());
        (await lease.ReleaseAsync()).ShouldBeTrue();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task Lost_acquire_is_retried_and_swept_if_it_arrives_after_the_release()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, time);
        var lostCall = peer.Network.DetainNextRequestContaining("{order:42}");
        var lease = await time.AdvanceSlowlyUntilAsync(peer.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        (await time.AdvanceSlowlyUntilAsync(lease.ReleaseAsync().WithTestTimeout())).ShouldBeTrue();

        await lostCall.DeliverAsync().WithTestTimeout();

        (await Server.CliAsync("GET", "locks:token")).Number.ShouldBeGreaterThan(lease.FencingToken.Value);

        // The sweeper tries again at least every five seconds.
        time.Advance(TimeSpan.FromSeconds(5));
        await time.AdvanceSlowlyUntilAsync(Server.UntilNothingIsLeftAsync());
    }

    [Fact]
    public async Task Acquire_whose_lost_reply_cannot_be_recovered_is_swept_after_Redis_is_reachable_again()
    {
        await _proxy.RefuseConnectionsAsync();
        var cut = _proxy.CutAfterNextRequestContaining("{order:42}");
        var failure = await Should.ThrowAsync<LockUnavailableException>(
            async () => await _locks.Mutex("order:42").TryAcquireAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        await cut.WithTestTimeout();
        failure.Message.ShouldContain("it is unknown whether it is free");
        (await Server.GetKeysAsync()).ShouldContain("locks:{order:42}");

        _proxy.AcceptConnections();

        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()) is ["locks:token"], "the lock was swept");
    }

    [Fact]
    public async Task Acquire_that_is_canceled_in_flight_is_released()
    {
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, new ManualTime());
        peer.Network.HoldReplies();
        using var cancellation = new CancellationTokenSource();
        var acquire = peer.Locks.Mutex("order:42").TryAcquireAsync(cancellation.Token).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()).Contains("locks:{order:42}"), "the script has run");

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => acquire.WithTestTimeout());
        peer.Network.PassReplies();

        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()) is ["locks:token"], "the lock was released");
        await Eventually.BecomesTrueAsync(() => peer.Locks.SweepCount == 0, "no sweep is pending");
    }

    [Fact]
    public async Task Canceled_acquire_that_got_a_conflict_leaves_nothing_to_sweep()
    {
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, new ManualTime());
        await using var others = Providers.Open(Server);
        await using var holder = await others.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var requests = peer.Network.ScriptCalls;
        peer.Network.HoldReplies();
        using var cancellation = new CancellationTokenSource();
        var acquire = peer.Locks.Mutex("order:42").TryAcquireAsync(cancellation.Token).AsTask();
        await Eventually.BecomesTrueAsync(() => peer.Network.ScriptCalls > requests, "the request was sent");
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => acquire.WithTestTimeout());

        peer.Network.PassReplies();

        await Eventually.BecomesTrueAsync(() => peer.Locks.SweepCount == 0, "no sweep is pending");
        holder.ThrowIfLost();
    }

    [Fact]
    public async Task Release_is_resent_if_the_connection_drops_while_its_script_is_loaded()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, time);

        // A waiter marks the lock, so that its release needs a script on every server.
        await using var others = Providers.Open(Server);
        var lease = await peer.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var next = others.Mutex("order:42").RunAsync(TimeSpan.FromMinutes(1), (_, _) => Task.CompletedTask);
        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()).Contains("locks:{order:42}:queue"), "the waiter is queued");
        await Server.CliAsync("SCRIPT", "FLUSH");
        var lostCall = peer.Network.DetainNextRequestContaining("\r\nEVAL\r\n");

        (await time.AdvanceSlowlyUntilAsync(lease.ReleaseAsync().WithTestTimeout())).ShouldBeTrue();

        await lostCall.Caught.WithTestTimeout();
        await next.WithTestTimeout();
    }

    [Fact]
    public async Task Release_whose_reply_is_lost_throws_and_frees_the_lock()
    {
        var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var cut = _proxy.CutAfterNextRequestContaining("{order:42}");

        var failure = await Should.ThrowAsync<LockUnavailableException>(async () => await lease.ReleaseAsync());
        await cut.WithTestTimeout();
        await lease.DisposeAsync();

        failure.Message.ShouldContain("order:42");
        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()) is ["locks:token"], "the lock is free");
    }
}
