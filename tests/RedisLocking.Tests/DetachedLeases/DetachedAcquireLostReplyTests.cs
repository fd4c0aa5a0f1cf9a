using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.DetachedLeases;

/// <summary>Tests acquiring a free lock as a detached lease in one call when the reply is lost.</summary>
[Tier.System]
public sealed class DetachedAcquireLostReplyTests : LostReplyTestBase
{
    [Fact]
    public async Task Detached_acquire_recovers_from_a_lost_reply()
    {
        await Peer.Locks.Mutex("warm-up").TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();
        var cut = Peer.Network.CutAfterNextRequestContaining("{document:42}");

        var handle = (await Peer.Locks.Mutex("document:42").TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout()).ShouldNotBeNull();

        await cut.WithTestTimeout();
        (await Others.Locks.Mutex("document:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await Others.Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Detached_acquire_whose_lost_reply_cannot_be_recovered_is_swept()
    {
        await Peer.Network.RefuseConnectionsAsync();
        var cut = Peer.Network.CutAfterNextRequestContaining("{document:42}");

        await Should.ThrowAsync<LockUnavailableException>(
            () => Peer.Locks.Mutex("document:42").TryAcquireDetachedAsync(TimeSpan.FromMinutes(1)).WithTestTimeout());

        await cut.WithTestTimeout();
        Peer.Network.AcceptConnections();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Concurrent_detached_and_regular_acquisitions_are_exclusive_and_get_increasing_tokens()
    {
        var holders = 0;
        var lastToken = 0L;
        var acquisitionCount = 0;
        await Task.WhenAll(Enumerable.Range(0, 16).Select(async number =>
        {
            var locks = number % 2 == 0 ? Peer.Locks : Others.Locks;
            for (var round = 0; round < 50; round++)
            {
                if (number % 4 == 0)
                {
                    // Some workers use a regular lease, which can be passed to another waiter in the process.
                    await using var lease = await locks.Mutex("document:42").AcquireAsync(TimeSpan.FromMinutes(1));
                    await HoldAsync(lease.FencingToken);
                    continue;
                }

                var handle = await locks.Mutex("document:42").TryAcquireDetachedAsync(TimeSpan.FromMinutes(1));
                var detached = locks.Attach(handle.ShouldNotBeNull());
                await HoldAsync(detached.FencingToken);
                (await detached.ReleaseAsync()).ShouldBeTrue();
            }
        })).WaitAsync(TimeSpan.FromMinutes(2));

        acquisitionCount.ShouldBe(16 * 50);
        await Server.UntilNothingIsLeftAsync();

        async Task HoldAsync(FencingToken token)
        {
            Interlocked.Increment(ref holders).ShouldBe(1);
            token.Value.ShouldBeGreaterThan(lastToken);
            lastToken = token.Value;
            acquisitionCount++;
            await Task.Yield();
            Interlocked.Decrement(ref holders);
        }
    }
}
