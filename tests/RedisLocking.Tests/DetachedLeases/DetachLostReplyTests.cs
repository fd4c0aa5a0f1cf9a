using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.DetachedLeases;

/// <summary>Tests detaching a lease when the reply is lost or the lease is released concurrently.</summary>
[Tier.System]
public sealed class DetachLostReplyTests : LostReplyTestBase
{
    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Detach_recovers_from_a_lost_reply(string kind)
    {
        var lease = await Peer.Locks.CreateLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var cut = Peer.Network.CutAfterNextRequestContaining("{document:42}");

        var handle = await lease.DetachAsync().WithTestTimeout();

        await cut.WithTestTimeout();
        var detached = Others.Locks.Attach(handle);
        detached.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("permit")]
    public async Task Detach_whose_lost_reply_cannot_be_recovered_loses_the_lease_and_frees_the_lock(string kind)
    {
        var lease = await Peer.Locks.CreateLock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Peer.Network.RefuseConnectionsAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{document:42}");

        await Should.ThrowAsync<LockUnavailableException>(() => lease.DetachAsync(TimeSpan.FromHours(24)).WithTestTimeout());

        await cut.WithTestTimeout();
        lease.Lost.IsCancellationRequested.ShouldBeTrue();
        Peer.Network.AcceptConnections();
        await Server.UntilNothingIsLeftAsync();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
    }

    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Concurrent_release_and_detach_have_one_outcome_and_leave_the_lock_free(string kind)
    {
        for (var round = 0; round < 200; round++)
        {
            var lease = await Peer.Locks.CreateLock(kind, "document:42").AcquireAsync(TimeSpan.FromMinutes(1)).WithTestTimeout();
            var detaching = Task.Run(() => lease.DetachAsync().AsTask());
            await lease.ReleaseAsync().WithTestTimeout();
            try
            {
                var handle = await detaching.WithTestTimeout();
                (await Others.Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
            }
            catch (LockLostException)
            {
                // The release won the race.
            }
        }

        await Server.UntilNothingIsLeftAsync();
    }
}
