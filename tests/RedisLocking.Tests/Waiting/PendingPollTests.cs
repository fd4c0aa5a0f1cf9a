using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

[Tier.System]
public sealed class PendingPollTests
{
    [Fact]
    public async Task Wait_that_expires_during_a_poll_gets_its_conflict_from_the_reply_and_leaves_the_queue()
    {
        var time = new ManualTime();
        await using var server = await RedisServer.StartAsync();
        await using var holders = Providers.Open(server);
        await using var peer = await Peer.OpenAsync(server, time: time);
        await using var held = await holders.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        var wait = TimeSpan.FromSeconds(5);
        var waiting = peer.Locks.Mutex("order:42").TryAcquireAsync(wait).AsTask();
        await peer.UntilJoinedAsync();
        peer.Network.HoldReplies();

        // Let the wait expire while the reply to a poll is held back.
        time.Advance(wait + TimeSpan.FromSeconds(1));
        waiting.IsCompleted.ShouldBeFalse("the reply has not arrived yet");
        peer.Network.PassReplies();

        (await waiting.WithTestTimeout()).ShouldBeNull();
        await Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()) is ["locks:token", "locks:{order:42}"], "the queue entry is removed");
        held.ThrowIfLost();
    }
}
