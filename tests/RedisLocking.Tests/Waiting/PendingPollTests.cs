using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

[Tier.System]
public sealed class PendingPollTests
{
    [Fact]
    public async Task Wait_that_expires_during_a_poll_gets_its_conflict_from_the_reply_and_leaves_the_queue()
    {
        await using var server = await RedisServer.StartAsync();
        await using var proxy = TcpProxy.Start(server.Port);
        await using var holders = Providers.Open(server);
        await using var waiters = Providers.Open(proxy.Endpoint, options => options.OperationDeadline = TimeSpan.FromSeconds(30));
        await using var held = await holders.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        (await waiters.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();

        var wait = TimeSpan.FromSeconds(5);
        var waiting = waiters.Mutex("order:42").TryAcquireAsync(wait).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", "locks:{order:42}:queue")).Number == 1, "the waiter is queued");
        proxy.HoldReplies();

        // Let the wait expire while the reply to a poll is held back.
        await Task.Delay(wait + TimeSpan.FromSeconds(1));
        waiting.IsCompleted.ShouldBeFalse("the reply has not arrived yet");
        proxy.PassReplies();

        (await waiting.WaitAsync(TimeSpan.FromSeconds(30))).ShouldBeNull();
        await Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()) is ["locks:token", "locks:{order:42}"], "the queue entry is removed");
        held.ThrowIfLost();
    }
}
