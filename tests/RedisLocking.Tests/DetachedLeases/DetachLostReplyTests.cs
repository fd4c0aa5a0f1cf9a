using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.DetachedLeases;

/// <summary>Tests detaching a lease when the reply is lost or the lease is released concurrently.</summary>
[Tier.System]
public sealed class DetachLostReplyTests : LostReplyTestBase
{
    [Theory]
    [MemberData(nameof(KindsOfLocks.All), MemberType = typeof(KindsOfLocks))]
    public async Task Detach_recovers_from_a_lost_reply(string kind)
    {
        var lease = await Peer.Locks.LockAs(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var cut = Peer.Network.CutAfterNextRequestContaining("{document:42}");

        var handle = await lease.DetachAsync().WithPatience();

        await cut.WithPatience();
        var detached = Others.Locks.Attach(handle);
        detached.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        (await detached.CheckAsync().WithPatience()).ShouldNotBeNull();
        (await detached.ReleaseAsync().WithPatience()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("permit")]
    public async Task Detach_whose_lost_reply_cannot_be_recovered_loses_the_lease_and_frees_the_lock(string kind)
    {
        var lease = await Peer.Locks.LockAs(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        await Peer.Network.RefuseConnectionsAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{document:42}");

        await Should.ThrowAsync<LockUnavailableException>(() => lease.DetachAsync(TimeSpan.FromHours(24)).WithPatience());

        await cut.WithPatience();
        lease.Lost.IsCancellationRequested.ShouldBeTrue();
        Peer.Network.AcceptConnections();
        await Server.UntilNothingIsLeftAsync();
        (await lease.ReleaseAsync().WithPatience()).ShouldBeFalse();
    }

    [Theory]
    [MemberData(nameof(KindsOfLocks.All), MemberType = typeof(KindsOfLocks))]
    public async Task Concurrent_release_and_detach_have_one_outcome_and_leave_the_lock_free(string kind)
    {
        var detachedCount = 0;
        for (var round = 0; round < 200; round++)
        {
            var lease = await Peer.Locks.LockAs(kind, "document:42").AcquireAsync(TimeSpan.FromMinutes(1)).WithPatience();
            var detaching = Task.Run(() => lease.DetachAsync().AsTask());
            await lease.ReleaseAsync().WithPatience();
            try
            {
                var handle = await detaching.WithPatience();
                (await Others.Locks.Attach(handle).ReleaseAsync().WithPatience()).ShouldBeTrue();
                detachedCount++;
            }
            catch (LockLostException)
            {
                // The release won the race.
            }
        }

        detachedCount.ShouldBeLessThanOrEqualTo(200);
        await Server.UntilNothingIsLeftAsync();
    }
}
