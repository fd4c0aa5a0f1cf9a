using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests lost replies to an upgrade, a downgrade, or the release that follows one.</summary>
[Tier.System]
public sealed class UpgradeAndDowngradeLostReplyTests : LostReplyTestBase
{
    private const string Key = "locks:{catalog}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Upgrade_recovers_from_a_lost_reply()
    {
        var reader = await AcquireReaderAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{catalog}");

        var writer = await reader.UpgradeAsync(TimeSpan.Zero).WithTestTimeout();

        await cut.WithTestTimeout();
        await ShouldBeSoleHolderAsync(writer);
    }

    [Fact]
    public async Task Waiting_upgrade_succeeds_when_the_reply_to_joining_the_queue_is_lost()
    {
        var reader = await AcquireReaderAsync();
        var other = await Others.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var cut = Peer.Network.CutAfterNextRequestContaining("{catalog}");
        var upgrading = reader.UpgradeAsync(LongWait).AsTask();
        await cut.WithTestTimeout();
        await Server.UntilQueuedAsync(Key);

        await other.DisposeAsync();

        await ShouldBeSoleHolderAsync(await upgrading.WithTestTimeout());
    }

    [Fact]
    public async Task Upgrade_whose_lost_reply_cannot_be_recovered_reverts_to_the_reader()
    {
        var reader = await AcquireReaderAsync();
        await Peer.Network.RefuseConnectionsAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{catalog}");
        await Should.ThrowAsync<LockUnavailableException>(() => reader.TryUpgradeAsync(TimeSpan.Zero).WithTestTimeout());
        await cut.WithTestTimeout();
        (await Server.GetHoldersAsync(Key)).ShouldNotBe([reader.LeaseId]);

        Peer.Network.AcceptConnections();

        await Server.UntilHoldersAreAsync(Key, reader.LeaseId);
        reader.ThrowIfLost();
        (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Lost_release_of_an_upgraded_writer_leaves_no_reader_behind()
    {
        var writer = await (await AcquireReaderAsync()).UpgradeAsync(TimeSpan.Zero).WithTestTimeout();
        await Peer.Network.RefuseConnectionsAsync();
        var detained = Peer.Network.DetainNextRequestContaining("{catalog}");

        await Should.ThrowAsync<LockUnavailableException>(() => writer.ReleaseAsync().WithTestTimeout());

        Peer.Network.AcceptConnections();
        await detained.Caught.WithTestTimeout();
        await Server.UntilNothingIsLeftAsync();
        await detained.DeliverAsync();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task Downgrade_recovers_from_a_lost_reply()
    {
        var writer = await AcquireWriterAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{catalog}");

        var reader = await writer.DowngradeAsync().WithTestTimeout();

        await cut.WithTestTimeout();
        await ShouldBeSoleHolderAsync(reader);
    }

    [Fact]
    public async Task Downgrade_whose_lost_reply_cannot_be_recovered_loses_the_writer_and_is_swept()
    {
        var writer = await AcquireWriterAsync();
        await Peer.Network.RefuseConnectionsAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{catalog}");

        await Should.ThrowAsync<LockUnavailableException>(() => writer.DowngradeAsync().WithTestTimeout());

        // The write lease must be lost, because other readers might already hold the lock.
        await cut.WithTestTimeout();
        writer.Lost.IsCancellationRequested.ShouldBeTrue();
        Should.Throw<LockLostException>(writer.ThrowIfLost);
        Peer.Network.AcceptConnections();
        await Server.UntilNothingIsLeftAsync();
        await writer.DisposeAsync();
    }

    private async Task<ILockLease> AcquireReaderAsync() => await Peer.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    private async Task<ILockLease> AcquireWriterAsync() => await Peer.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    private async Task ShouldBeSoleHolderAsync(ILockLease lease)
    {
        lease.ThrowIfLost();
        (await Server.GetHoldersAsync(Key)).ShouldBe([lease.LeaseId]);
        FencingToken.Parse((await Server.CliAsync("GET", "locks:token")).Text!).ShouldBeGreaterThanOrEqualTo(lease.FencingToken);
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }
}
