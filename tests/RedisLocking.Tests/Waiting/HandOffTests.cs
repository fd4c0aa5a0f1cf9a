using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a release hands off the lock directly to the next waiter by message, in the order in which the processes arrived.</summary>
[Tier.Redis]
public sealed class HandOffTests(RedisServerFixture redis)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    private string Key => $"{_prefix}:{{order:42}}";

    [Fact]
    public async Task Waiter_receives_the_lock_by_message_and_holds_it_for_a_full_TTL()
    {
        await using var a = await OpenAsync();
        var time = new ManualTime(); // With a frozen clock, B doesn't poll, so only the message can serve it.
        await using var b = await Peer.OpenAsync(Server, _prefix, options => options.Ttl = TimeSpan.FromMinutes(10), time);
        var (holder, waiting) = await HoldWithWaiterAsync(a, b.Locks);
        await b.UntilJoinedAsync();

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var lease = await waiting.WithTestTimeout();
        b.CountHandoffs("remote").ShouldBe(1);
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
        (await Server.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId);

        // The TTL is far above the handoff window, so the waiter has extended it.
        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeGreaterThan(300_000);
        lease.ThrowIfLost();
    }

    // The message can overtake the reply to the join, which is then ignored.
    [Fact]
    public async Task Handoff_message_reports_that_the_process_was_queued()
    {
        await using var a = await OpenAsync();
        await using var b = await Peer.OpenAsync(Server, _prefix, time: new ManualTime());
        var (holder, waiting) = await HoldWithWaiterAsync(a, b.Locks);
        await b.UntilJoinedAsync();
        LockName? queuedFor = null;
        b.Locks.OnQueued = name => queuedFor = name;

        await holder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        queuedFor.ShouldBe(lease.Name);
    }

    [Fact]
    public async Task Handoff_window_is_one_second_by_default()
    {
        await using var a = await Peer.OpenAsync(Server, _prefix, options => options.HandoffWindowOverride = null);
        await using var b = await OpenAsync();
        var (holder, waiting) = await HoldWithWaiterAsync(a, b.Locks);
        await b.UntilJoinedAsync();
        await using var subscriber = await Server.ConnectAsync();
        await subscriber.SendAsync("SUBSCRIBE", b.WakeChannel);

        await holder.DisposeAsync();

        // The channel also carries the messages with which B tests its subscription.
        string message;
        do
        {
            message = (await subscriber.ReadAsync()).Texts[2]!;
        }
        while (!message.EndsWith(Key, StringComparison.Ordinal));

        message.ShouldMatch("^v1 [0-9]+ 1000 ");
        await using var lease = await waiting.WithTestTimeout();
    }

    [Fact]
    public async Task Channel_prefix_in_the_connection_string_does_not_block_handoff_messages()
    {
        await using var a = await Peer.OpenAsync(Server, _prefix, WithChannelPrefix);
        await using var b = await Peer.OpenAsync(Server, _prefix, WithChannelPrefix, new ManualTime()); // With a frozen clock, B doesn't poll.
        var (holder, waiting) = await HoldWithWaiterAsync(a, b.Locks);
        await b.UntilJoinedAsync();

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var lease = await waiting.WithTestTimeout();
        b.CountHandoffs("remote").ShouldBe(1);

        static void WithChannelPrefix(RedisLockOptions options) => options.ConnectionString += ",channelPrefix=shop:";
    }

    [Fact]
    public async Task Channel_prefix_of_an_application_managed_connection_does_not_block_handoff_messages()
    {
        await using var a = await OpenAsync();
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},channelPrefix=shop:");
        using var measured = new Measurements();

        // With a frozen clock, B polls only once, to join the queue.
        using var b = new RedisLockProvider(client, new RedisLockOptions { KeyPrefix = _prefix }, new ManualTime(), meterFactory: measured);
        await using (var first = await b.Mutex("first").AcquireAsync(TimeSpan.Zero).WithTestTimeout())
        {
            // The fourth segment of a lease ID is the provider's ID, which identifies its wake channel.
            var channel = $"{_prefix}:wake:{first.LeaseId.Split('/')[3]}";
            await Eventually.BecomesTrueAsync(
                async () => (await Server.CliAsync("PUBSUB", "NUMSUB", channel)).Items[1].Number == 1, "the provider is subscribed");
        }

        var (holder, waiting) = await HoldWithWaiterAsync(a, b);
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await waiting.WithTestTimeout()).ThrowIfLost();
        measured.Sum("redislocking.handoffs", "redislocking.handoff=remote redislocking.lock.kind=mutex").ShouldBe(1);
    }

    [Fact]
    [Tier.System]
    public async Task Waiter_polls_at_most_four_times_per_handoff_window()
    {
        await using var a = await OpenAsync();
        await using var b = await OpenAsync();
        var (holder, waiting) = await HoldWithWaiterAsync(a, b.Locks);

        var startedAt = TimeProvider.System.GetTimestamp();
        var before = b.Network.ScriptCalls;
        await Task.Delay(TimeSpan.FromSeconds(1.2));
        var polls = b.Network.ScriptCalls - before;
        var maxPolls = (int)(TimeProvider.System.GetElapsedTime(startedAt) / TimeSpan.FromMilliseconds(250)) + 1;
        await holder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        polls.ShouldBeInRange(1, maxPolls);
    }

    [Fact]
    public async Task Processes_are_served_in_arrival_order()
    {
        var peers = new List<Peer>();
        try
        {
            for (var index = 0; index < 5; index++)
                peers.Add(await OpenAsync());
            var served = new List<(int Peer, FencingToken Token)>();
            var holder = await peers[0].Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            var waiters = new List<Task>();
            for (var index = 1; index < 5; index++)
            {
                waiters.Add(AcquireAndReleaseAsync(index));
                await Server.UntilQueuedAsync(Key, entries: index);
            }

            await holder.DisposeAsync();
            await Task.WhenAll(waiters).WithTestTimeout();

            served.Select(turn => turn.Peer).ShouldBe([1, 2, 3, 4]);
            served.Select(turn => turn.Token).ShouldBeInOrder(SortDirection.Ascending);
            (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);

            async Task AcquireAndReleaseAsync(int peer)
            {
                await using var lease = await peers[peer].Locks.Mutex("order:42").AcquireAsync(LongWait);
                served.Add((peer, lease.FencingToken));
            }
        }
        finally
        {
            foreach (var peer in peers)
                await peer.DisposeAsync();
        }
    }

    [Fact]
    public async Task Next_local_waiter_inherits_the_queue_entry_of_a_canceled_waiter()
    {
        await using var a = await OpenAsync();
        await using var b = await OpenAsync();
        await using var c = await OpenAsync();
        using var cancellation = new CancellationTokenSource();
        var (holder, first) = await HoldWithWaiterAsync(a, b.Locks, cancellation.Token);
        var nextLocal = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var competitor = c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var entries = await Server.UntilQueuedAsync(Key, entries: 2);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => first.WithTestTimeout());
        (await Server.GetQueueEntriesAsync(Key)).ShouldBe(entries);
        await holder.DisposeAsync();

        var inherited = await nextLocal.WithTestTimeout();
        inherited.LeaseId.ShouldBe(entries[0]);
        competitor.IsCompleted.ShouldBeFalse();
        await inherited.DisposeAsync();
        await using var last = await competitor.WithTestTimeout();
        last.LeaseId.ShouldBe(entries[1]);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Queue_key_is_deleted_when_the_last_waiter_cancels()
    {
        await using var a = await OpenAsync();
        await using var b = await OpenAsync();
        using var cancellation = new CancellationTokenSource();
        var (holder, waiting) = await HoldWithWaiterAsync(a, b.Locks, cancellation.Token);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());

        // The two remaining keys are the lock and the token counter.
        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync(_prefix)).Length == 2, "the queue is gone");
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }

    private Task<Peer> OpenAsync() => Peer.OpenAsync(Server, _prefix);

    /// <summary>Acquires the lock in one process, and returns after a caller of another provider has joined its queue in Redis.</summary>
    private async Task<(ILockLease Holder, Task<ILockLease> Waiting)> HoldWithWaiterAsync(
        Peer holding, RedisLockProvider waiter, CancellationToken cancellationToken = default)
    {
        var holder = await holding.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = waiter.Mutex("order:42").AcquireAsync(LongWait, cancellationToken).AsTask();
        await Server.UntilQueuedAsync(Key);
        return (holder, waiting);
    }
}
