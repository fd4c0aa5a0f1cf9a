using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that waiters don't depend on messages, because polling detects any handoff whose message was lost.</summary>
[Tier.System]
public sealed class LostMessageTests(ITestOutputHelper output)
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Waiter_whose_subscription_drops_right_before_the_release_rejoins_and_is_served()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        var time = new ManualTime();
        await using var b = await Peer.OpenAsync(server, time: time);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var queuedId = (await server.UntilQueuedAsync(Key))[0];
        await b.UntilJoinedAsync();

        // B was subscribed when it polled but isn't now, so the release considers it dead and removes its queue entry.
        await b.Network.RefuseConnectionsAsync();
        await server.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await holder.DisposeAsync();
        (await server.GetKeysAsync()).ShouldBe(["locks:token"]);

        await Eventually.BecomesTrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(50));
                return waiting.IsCompleted;
            },
            "the waiter was served by its next poll");
        await using var lease = await waiting;
        lease.LeaseId.ShouldNotBe(queuedId);
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
    }

    [Fact]
    public async Task Waiter_that_is_marked_as_unsubscribed_finds_its_handoff_by_polling()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var queuedId = (await server.UntilQueuedAsync(Key))[0];

        // Drop B's subscription. Its next poll changes the score of its queue entry from 1.5 (subscribed) to 1 (not subscribed).
        await b.Network.RefuseConnectionsAsync();
        await server.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await Eventually.BecomesTrueAsync(
            async () => (await server.CliAsync("ZSCORE", $"{Key}:queue", queuedId)).Text == "1", "the queue entry is marked as unsubscribed");

        var startedAt = TimeProvider.System.GetTimestamp();
        await holder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        LogElapsed("served after", startedAt);
        lease.LeaseId.ShouldBe(queuedId);
        await Eventually.BecomesTrueAsync(() => b.CountHandoffs("promoted") == 1, "the handoff was counted");
    }

    [Fact]
    public async Task Handoff_whose_message_is_lost_with_its_connection_is_found_after_a_reconnect()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended);
        var time = new ManualTime();
        await using var b = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended, time: time);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await b.UntilJoinedAsync();
        b.Network.HoldReplies();
        await holder.DisposeAsync();
        await server.UntilHeldByAsync(Key, b);

        b.Network.DropConnections();
        b.Network.PassReplies();

        var lease = await time.AdvanceSlowlyUntilAsync(waiting.WithTestTimeout());
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
        (await server.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId);
    }

    [Fact]
    public async Task Process_resubscribes_after_its_subscription_is_dropped()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        var time = new ManualTime();
        await using var b = await Peer.OpenAsync(server, time: time);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var queuedId = (await server.UntilQueuedAsync(Key))[0];
        await b.UntilJoinedAsync();
        await server.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");

        // The client usually resubscribes automatically. If it doesn't, the next poll restores the subscription.
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(50));
                return await server.IsSubscribedAsync(b);
            },
            "the process is subscribed to its wake channel");

        // From here on, B's clock is frozen again, so B no longer polls.
        await holder.DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();
        lease.LeaseId.ShouldBe(queuedId);
        b.CountHandoffs("remote").ShouldBe(1);
    }

    [Fact]
    public async Task Subscription_that_was_dropped_without_the_client_noticing_is_restored()
    {
        await using var server = await RedisServer.StartAsync();
        Assert.SkipWhen(await server.GetVersionAsync() < new Version(7, 0), "Before Redis 7.0, revoking a channel permission keeps the subscription.");
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server);
        await using var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();

        // Revoking the channel permission drops the subscription, which only a poll detects. The client retries multiple times while it reconnects,
        // so restore the permission only after the rejections have stopped.
        await server.CliAsync("ACL", "SETUSER", "default", "resetchannels");
        await server.UntilUnsubscribedAsync(b);
        async Task<bool> WasDeniedAsync() => (await server.CliAsync("ACL", "LOG")).ToString().Contains(b.WakeChannel, StringComparison.Ordinal);
        await Eventually.BecomesTrueAsync(WasDeniedAsync, "the client was denied access to its channel");
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await server.CliAsync("ACL", "LOG", "RESET");
                await Task.Delay(500);
                return !await WasDeniedAsync();
            },
            "the client has stopped trying");
        await server.CliAsync("ACL", "SETUSER", "default", "allchannels");
        (await server.IsSubscribedAsync(b)).ShouldBeFalse();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();

        await server.UntilSubscribedAsync(b);
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
    }

    [Fact]
    public async Task Sixty_four_waiters_are_served_exclusively_while_their_subscriptions_keep_dropping()
    {
        await using var server = await RedisServer.StartAsync();
        var peers = new List<Peer>();
        try
        {
            for (var index = 0; index < 8; index++)
                peers.Add(await Peer.OpenAsync(server, configure: options => options.LocalPassBudget = TimeSpan.Zero));
            await using var adminConnection = await server.ConnectAsync();
            var holder = await peers[0].Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            var tokens = new List<FencingToken> { holder.FencingToken };
            var holders = 0;
            var waiters = Enumerable.Range(0, 64).Select(index => AcquireAndReleaseAsync(peers[index % 8])).ToArray();

            // Each process has one queue entry, except for the holder's process.
            await server.UntilQueuedAsync(Key, entries: 7);

            await adminConnection.SendAsync("CLIENT", "KILL", "TYPE", "pubsub");
            await holder.DisposeAsync();
            var drained = Task.WhenAll(waiters).WithTestTimeout();
            while (!drained.IsCompleted)
            {
                await adminConnection.SendAsync("CLIENT", "KILL", "TYPE", "pubsub");
                await drained.CompletesWithinAsync(TimeSpan.FromMilliseconds(20));
            }

            await drained;
            tokens.Count.ShouldBe(65);
            tokens.ShouldBeInOrder(SortDirection.Ascending);
            tokens.ShouldBeUnique();
            await Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()) is ["locks:token"], "nothing is left");

            async Task AcquireAndReleaseAsync(Peer peer)
            {
                await using var lease = await peer.Locks.Mutex("order:42").AcquireAsync(LongWait);
                Interlocked.Increment(ref holders).ShouldBe(1);
                tokens.Add(lease.FencingToken);
                await Task.Delay(5);
                Interlocked.Decrement(ref holders).ShouldBe(0);
            }
        }
        finally
        {
            await Task.WhenAll(peers.Select(peer => peer.DisposeAsync().AsTask()));
        }
    }

    private void LogElapsed(string label, long since) => output.WriteLine($"{label} {TimeProvider.System.GetElapsedTime(since).TotalMilliseconds:0} ms");
}
