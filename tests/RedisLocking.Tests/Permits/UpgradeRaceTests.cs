using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Verifies that when an upgrade races with its own cancellation or its reader's release, the lock is held continuously and nothing leaks.</summary>
[Tier.System]
public sealed class UpgradeRaceTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{catalog}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // B's clock is frozen, so its polls and renewals occur only when a test advances it.
    private readonly ManualTime _time = new();
    private Peer _a = null!;
    private Peer _b = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _a = DisposeAfterTest(await Peer.OpenAsync(Server));
        _b = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
    }

    [Fact]
    public async Task Upgrade_canceled_while_its_reply_is_in_flight_keeps_the_read_lease()
    {
        var reader = await AcquireReaderAsync(_b);
        using var cancellation = new CancellationTokenSource();
        _b.Network.HoldReplies();
        var upgrading = reader.TryUpgradeAsync(TimeSpan.Zero, cancellation.Token).AsTask();
        await UntilUpgradeIsGrantedAsync(reader);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => upgrading.WithTestTimeout());
        _b.Network.PassReplies();

        await ShouldStillHoldReadLockAsync(reader);
    }

    [Fact]
    public async Task Upgrade_canceled_while_its_handoff_is_in_flight_keeps_the_full_read_lease()
    {
        var reader = await AcquireReaderAsync(_b);
        using var cancellation = new CancellationTokenSource();
        var upgrading = await HandOffWithoutMessageAsync(reader, cancellation.Token);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => upgrading.WithTestTimeout());

        await Server.UntilHoldersAreAsync(Key, reader.LeaseId);
        (await Server.GetRemainingTtlAsync(Key, reader.LeaseId))
            .ShouldBeGreaterThan(TimeSpan.FromSeconds(5), "a TTL as short as the handoff window would expire while the reader holds the lock");
        _b.Network.PassReplies();
        await ShouldStillHoldReadLockAsync(reader);
    }

    [Fact]
    public async Task Upgrade_that_times_out_while_its_handoff_is_in_flight_keeps_the_read_lease()
    {
        var reader = await AcquireReaderAsync(_b);
        var upgrading = await HandOffWithoutMessageAsync(reader, CancellationToken.None, wait: TimeSpan.FromMilliseconds(200));

        _time.Advance(TimeSpan.FromMilliseconds(220));
        await Server.UntilHoldersAreAsync(Key, reader.LeaseId);
        _b.Network.PassReplies();

        (await upgrading.WithTestTimeout()).ShouldBeNull();
        await ShouldStillHoldReadLockAsync(reader);
    }

    [Fact]
    public async Task Upgrade_succeeds_when_its_handoff_message_is_delayed_past_the_window_and_a_renewal()
    {
        var reader = await AcquireReaderAsync(_b);
        var upgrading = await HandOffWithoutMessageAsync(reader, CancellationToken.None);

        // This triggers the reader's renewal, which finds that the upgrade has replaced the reader.
        _time.Advance(TimeSpan.FromSeconds(12));
        _b.Network.PassReplies();

        await using var writer = await upgrading.WithTestTimeout();
        writer.ShouldNotBeNull().FencingToken.ShouldBeGreaterThan(reader.FencingToken);
        writer.ThrowIfLost();
        await Server.UntilHoldersAreAsync(Key, writer.LeaseId);
        reader.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Releasing_a_reader_while_its_upgrade_handoff_is_in_flight_releases_both()
    {
        var reader = await AcquireReaderAsync(_b);
        var upgrading = await HandOffWithoutMessageAsync(reader, CancellationToken.None);

        var released = reader.ReleaseAsync().AsTask();
        await Server.UntilNothingIsLeftAsync();
        _b.Network.PassReplies();

        await Should.ThrowAsync<LockLostException>(() => upgrading.WithTestTimeout());
        (await released.WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
        await using var next = await _a.Locks.WriteLock("catalog").AcquireAsync(LongWait).WithTestTimeout();
    }

    private static async Task<ILockLease> AcquireReaderAsync(Peer peer) => await peer.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    /// <summary>Hands off the lock to B's upgrade by releasing A's reader, while holding back the message to B.</summary>
    private async Task<Task<ILockLease?>> HandOffWithoutMessageAsync(ILockLease reader, CancellationToken cancellation, TimeSpan? wait = null)
    {
        var other = await AcquireReaderAsync(_a);
        var upgrading = reader.TryUpgradeAsync(wait ?? LongWait, cancellation).AsTask();
        await _b.UntilJoinedAsync(kind: "write");
        _b.Network.HoldReplies();
        await other.DisposeAsync();
        await UntilUpgradeIsGrantedAsync(reader);
        return upgrading;
    }

    private Task UntilUpgradeIsGrantedAsync(ILockLease reader) => Eventually.BecomesTrueAsync(
        async () =>
        {
            var holders = await Server.GetHoldersAsync(Key);
            return holders is [var soleHolder] && soleHolder != reader.LeaseId;
        },
        "the upgrade is granted");

    private async Task ShouldStillHoldReadLockAsync(ILockLease reader)
    {
        await Server.UntilHoldersAreAsync(Key, reader.LeaseId);
        await using (await AcquireReaderAsync(_b))
        {
            // After this round trip, everything that was in flight to B has arrived.
        }

        reader.ThrowIfLost();
        (await Server.GetHoldersAsync(Key)).ShouldBe([reader.LeaseId]);
        (await _a.Locks.WriteLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await (await AcquireReaderAsync(_a)).DisposeAsync();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }
}
