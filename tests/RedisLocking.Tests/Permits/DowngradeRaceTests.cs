using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

[Tier.System]
public sealed class DowngradeRaceTests
{
    private const int Rounds = 8;

    [Fact]
    public async Task Writer_renewal_that_arrives_after_its_downgrade_loses_neither_lease()
    {
        await using var server = await RedisServer.StartAsync();
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(server, time: time);
        for (var round = 0; round < Rounds; round++)
        {
            var writer = await time.AdvanceSlowlyUntilAsync(peer.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).AsTask()).WithTestTimeout();
            var lost = writer.Lost;
            peer.Network.HoldReplies();
            var downgrading = writer.DowngradeAsync().AsTask();
            await Eventually.BecomesTrueAsync(
                async () => (await server.GetHoldersAsync("locks:{catalog}")) is [var only] && only != writer.LeaseId, "the downgrade has run");

            // The reply is lost. After reconnecting, the writer's renewal and the downgrade's recovery can run in either order.
            await peer.DisconnectAsync();
            time.Advance(TimeSpan.FromSeconds(12));
            peer.Network.PassReplies();
            peer.Network.AcceptConnections();

            var reader = await time.AdvanceSlowlyUntilAsync(downgrading).WithTestTimeout();
            reader.ThrowIfLost();
            lost.IsCancellationRequested.ShouldBeFalse();
            (await time.AdvanceSlowlyUntilAsync(reader.ReleaseAsync().AsTask()).WithTestTimeout()).ShouldBeTrue();
        }

        await server.UntilNothingIsLeftAsync();
    }
}
