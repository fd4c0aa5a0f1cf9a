using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>
/// Verifies that an acquire of a read lock, write lock, or permit whose reply is lost is either recovered or swept. See also
/// <c>AmbiguousAcquireTests</c>.
/// </summary>
[Tier.System]
public sealed class AmbiguousPermitTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{catalog}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private Peer _others = null!;
    private Peer _peer = null!;

    public static TheoryData<string> Kinds => ["read", "write", "permit"];

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _others = DisposeAfterTest(await Peer.OpenAsync(Server));
        _peer = DisposeAfterTest(await Peer.OpenForLostRepliesAsync(Server));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Permit_acquire_is_recovered_when_the_connection_drops_before_its_reply(string kind)
    {
        var cut = _peer.Network.CutAfterNextRequestContaining("{catalog}");

        var lease = await CreateLock(_peer, kind).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await cut.WithTestTimeout();
        await ShouldHoldAndReleaseAsync(lease);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Permit_acquire_with_a_wait_is_recovered_when_the_connection_drops_before_its_reply(string kind)
    {
        var cut = _peer.Network.CutAfterNextRequestContaining("{catalog}");

        var lease = await CreateLock(_peer, kind).AcquireAsync(LongWait).WithTestTimeout();

        await cut.WithTestTimeout();
        await ShouldHoldAndReleaseAsync(lease);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Waiter_that_joined_the_queue_without_a_reply_acquires_the_lock_in_its_turn(string kind)
    {
        var holder = await _others.Locks.Semaphore("catalog", 1).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // A name can be used for only one kind of lock at a time, so readers and writers wait for a writer instead of a permit.
        if (kind != "permit")
        {
            await holder.DisposeAsync();
            holder = await _others.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        }

        var cut = _peer.Network.CutAfterNextRequestContaining("{catalog}");
        var waiting = CreateLock(_peer, kind).AcquireAsync(LongWait).AsTask();
        await cut.WithTestTimeout();
        await Server.UntilQueuedAsync(Key);

        await holder.DisposeAsync();

        await ShouldHoldAndReleaseAsync(await waiting.WithTestTimeout());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Permit_whose_lost_reply_cannot_be_recovered_is_swept_after_Redis_is_reachable_again(string kind)
    {
        await _peer.Network.RefuseConnectionsAsync();
        var cut = _peer.Network.CutAfterNextRequestContaining("{catalog}");
        await Should.ThrowAsync<LockUnavailableException>(() => CreateLock(_peer, kind).TryAcquireAsync().WithTestTimeout());
        await cut.WithTestTimeout();
        (await Server.GetHoldersAsync(Key)).Count.ShouldBe(1);

        _peer.Network.AcceptConnections();

        await Server.UntilNothingIsLeftAsync();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Permit_acquire_that_is_canceled_in_flight_is_released(string kind)
    {
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, new ManualTime());
        foreach (var wait in (TimeSpan[])[TimeSpan.Zero, LongWait])
        {
            peer.Network.HoldReplies();
            using var cancellation = new CancellationTokenSource();
            var acquiring = CreateLock(peer, kind).TryAcquireAsync(wait, cancellation.Token).AsTask();
            await Eventually.BecomesTrueAsync(async () => (await Server.GetHoldersAsync(Key)).Count == 1, "the script has run");

            await cancellation.CancelAsync();
            await Should.ThrowAsync<OperationCanceledException>(() => acquiring.WithTestTimeout());
            peer.Network.PassReplies();

            await Server.UntilNothingIsLeftAsync();
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Permit_release_that_never_arrives_is_resent_and_frees_the_lock(string kind)
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenForLostRepliesAsync(Server, time);
        var lease = await CreateLock(peer, kind).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detained = peer.Network.DetainNextRequestContaining("{catalog}");

        (await time.AdvanceSlowlyUntilAsync(lease.ReleaseAsync().WithTestTimeout())).ShouldBeTrue();

        await detained.Caught.WithTestTimeout();
        await Server.UntilNothingIsLeftAsync();
    }

    private static IDistributedLock CreateLock(Peer peer, string kind) => kind switch
    {
        "read" => peer.Locks.ReadLock("catalog"),
        "write" => peer.Locks.WriteLock("catalog"),
        _ => peer.Locks.Semaphore("catalog", 1),
    };

    private async Task ShouldHoldAndReleaseAsync(ILockLease lease)
    {
        lease.ThrowIfLost();
        (await Server.GetHoldersAsync(Key)).ShouldBe([lease.LeaseId]);
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }
}
