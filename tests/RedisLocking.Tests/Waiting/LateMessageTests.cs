using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Verifies that a handoff is valid only during the handoff window, and that a waiter that receives the message later doesn't use the lock.
/// </summary>
[Tier.System]
public sealed class LateMessageTests
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Handoff_message_that_arrives_after_the_handoff_window_grants_no_lease()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);

        // B's clock is frozen, so only the message can notify B of the handoff. Otherwise, a keep-alive might detect it first.
        await using var b = await Peer.OpenAsync(server, time: new ManualTime());
        await using var c = await Peer.OpenAsync(server);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var lateWaiter = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await b.UntilJoinedAsync();
        b.Network.HoldReplies();
        await holder.DisposeAsync();

        // B's handoff window expires while its message is still in flight, and C acquires the lock.
        var otherLease = await c.Locks.Mutex("order:42").AcquireAsync(LongWait).WithTestTimeout();
        b.Network.PassReplies();

        await Eventually.BecomesTrueAsync(() => b.Measured.Sum("redislocking.claims.expired", "redislocking.lock.kind=mutex") == 1, "the late message arrived");
        await server.UntilQueuedAsync(Key);
        lateWaiter.IsCompleted.ShouldBeFalse();
        otherLease.ThrowIfLost();
        (await otherLease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var lease = await lateWaiter.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(otherLease.FencingToken);
    }

    [Fact]
    public async Task Handoff_that_a_poll_accepted_is_not_accepted_again_when_its_message_arrives()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended);
        var time = new ManualTime();
        await using var b = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended, time: time);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var mutex = b.Locks.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromMinutes(10) });
        var first = await b.JoinSlowlyAsync(() => mutex.AcquireAsync(LongWait));
        var second = mutex.AcquireAsync(LongWait).AsTask();
        b.Network.HoldReplies();
        await holder.DisposeAsync();

        // Advance B's clock to trigger a poll, so that the message and the poll's reply arrive together and both report the handoff.
        time.Advance(TimeSpan.FromMilliseconds(300));
        await Eventually.BecomesTrueAsync(
            async () => (await server.CliAsync("PTTL", Key)).Number > HandoffWindows.ExtendedMilliseconds, "a poll has found the handoff");
        b.Network.PassReplies();

        var lease = await first.WithTestTimeout();

        // Allow time for the duplicate report of the handoff to be handled, which must not serve the second waiter.
        await Task.Delay(100);
        second.IsCompleted.ShouldBeFalse();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var next = await second.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }
}
