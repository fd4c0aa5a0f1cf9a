using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.MultiLocks;

/// <summary>Tests the single call that acquires multiple locks, including faults and concurrent calls.</summary>
[Tier.System]
public sealed class MultiLockCallTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private Peer _others = null!;
    private Peer _peer = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _others = DisposeAfterTest(await Peer.OpenAsync(Server));
        _peer = DisposeAfterTest(await Peer.OpenForLostRepliesAsync(Server));
    }

    [Fact]
    public async Task Multi_lock_call_acquires_nothing_when_the_last_of_three_locks_is_held()
    {
        await using var third = await _others.Locks.Mutex("c").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await _peer.Locks.AllOf("a", "b", "c").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        (await Server.GetKeysAsync()).ShouldBe(["locks:token", "locks:{c}"]);
    }

    [Fact]
    public async Task Multi_lock_call_recovers_each_lock_after_a_lost_reply()
    {
        var cut = _peer.Network.CutAfterNextRequestContaining("{b}");

        var lease = await CreateMixedLock(_peer).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await cut.WithTestTimeout();
        lease.ThrowIfLost();
        (await Server.CliAsync("GET", "locks:{a}")).Text.ShouldBe(lease.Parts[0].LeaseId);
        (await Server.GetHoldersAsync("locks:{b}")).ShouldBe([lease.Parts[1].LeaseId]);
        (await Server.GetHoldersAsync("locks:{c}")).ShouldBe([lease.Parts[2].LeaseId]);
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task All_locks_are_swept_when_the_lost_reply_to_a_multi_lock_call_cannot_be_recovered()
    {
        await _peer.Network.RefuseConnectionsAsync();
        var cut = _peer.Network.CutAfterNextRequestContaining("{b}");
        await Should.ThrowAsync<LockUnavailableException>(() => CreateMixedLock(_peer).TryAcquireAsync().WithTestTimeout());
        await cut.WithTestTimeout();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token", "locks:{a}", "locks:{b}", "locks:{c}"]);

        _peer.Network.AcceptConnections();

        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Multi_lock_call_that_arrives_after_its_retry_leaves_no_lock_held()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, time);
        var detained = peer.Network.DetainNextRequestContaining("{b}");
        var lease = await time.AdvanceSlowlyUntilAsync(CreateMixedLock(peer).AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        (await time.AdvanceSlowlyUntilAsync(lease.ReleaseAsync().WithTestTimeout())).ShouldBeTrue();
        await detained.Caught.WithTestTimeout();

        await detained.DeliverAsync();

        // The sweeper tries again at least every five seconds.
        time.Advance(TimeSpan.FromSeconds(5));
        await time.AdvanceSlowlyUntilAsync(Server.UntilNothingIsLeftAsync());
    }

    [Fact]
    public async Task Retry_of_a_lost_multi_lock_call_releases_the_other_locks_if_one_is_held()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, time);
        await using var second = await _others.Locks.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detained = peer.Network.DetainNextRequestContaining("{b}");

        (await time.AdvanceSlowlyUntilAsync(peer.Locks.AllOf("a", "b", "c").TryAcquireAsync().WithTestTimeout())).ShouldBeNull();

        await detained.Caught.WithTestTimeout();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token", "locks:{b}"]);
    }

    [Fact]
    public async Task Caller_of_a_single_lock_succeeds_when_a_concurrent_multi_lock_call_fails_on_another_lock()
    {
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, new ManualTime());
        await using var third = await _others.Locks.Mutex("c").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        peer.Network.HoldReplies();
        var before = peer.Network.ScriptCalls;
        var multiLockAttempt = peer.Locks.AllOf("a", "b", "c").TryAcquireAsync().AsTask();
        await Eventually.BecomesTrueAsync(() => peer.Network.ScriptCalls > before, "the call was sent");

        var singleLockAttempt = peer.Locks.Mutex("a").TryAcquireAsync().AsTask();
        peer.Network.PassReplies();

        (await multiLockAttempt.WithTestTimeout()).ShouldBeNull();
        await using var lease = (await singleLockAttempt.WithTestTimeout()).ShouldNotBeNull();
    }

    [Fact]
    public async Task AllOf_waits_in_turn_for_each_lock_that_is_held_elsewhere()
    {
        var writer = await _others.Locks.WriteLock("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var permit = await _others.Locks.Semaphore("c", 1).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await CreateMixedLock(_peer).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        var waiting = CreateMixedLock(_peer).AcquireAsync(LongWait).AsTask();
        await Server.UntilQueuedAsync("locks:{b}");

        await writer.DisposeAsync();
        await Server.UntilQueuedAsync("locks:{c}");
        await permit.DisposeAsync();

        var lease = await waiting.WithTestTimeout();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["a", "b", "c"]);
        await using var otherReader = await _others.Locks.ReadLock("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static IDistributedLock CreateMixedLock(Peer peer) =>
        peer.Locks.AllOf(peer.Locks.Mutex("a"), peer.Locks.ReadLock("b"), peer.Locks.Semaphore("c", 1));
}
