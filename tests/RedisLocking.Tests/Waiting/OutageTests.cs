using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Tests waiters whose provider closes or whose Redis server becomes unavailable.</summary>
[Tier.System]
public sealed class OutageTests
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Closed_provider_has_left_the_queue()
    {
        // Use a new server, so that the leave script must be loaded while the provider closes.
        await using var server = await RedisServer.StartAsync();
        await using var a = Providers.Open(server);
        await using var holder = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var b = Providers.Open(server);
        var waiting = b.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await server.UntilQueuedAsync(Key);

        await b.DisposeAsync();

        (await server.GetQueueEntriesAsync(Key)).ShouldBeEmpty();
        (await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout())).Message.ShouldContain("provider was closed");
    }

    [Fact]
    public async Task Provider_that_closes_during_a_handoff_passes_the_lock_to_the_next_waiter()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended);
        await using var b = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended, time: new ManualTime());
        await using var c = await Peer.OpenAsync(server, configure: HandoffWindows.UseExtended, time: new ManualTime());
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var closingWaiter = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await b.UntilJoinedAsync();
        var next = c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await server.UntilQueuedAsync(Key, entries: 2);
        b.Network.HoldReplies();
        await holder.DisposeAsync();
        await server.UntilHeldByAsync(Key, b);

        var closing = b.Locks.DisposeAsync();

        // C's clock is frozen, so only a handoff message can serve it.
        await using var lease = await next.WithTestTimeout();
        await Should.ThrowAsync<LockUnavailableException>(() => closingWaiter.WithTestTimeout());
        b.Network.PassReplies();
        await closing;
    }

    [Fact]
    public async Task Provider_that_closes_while_an_acquire_is_in_flight_releases_the_lock()
    {
        await using var server = await RedisServer.StartAsync();
        await using var b = await Peer.OpenAsync(server, time: new ManualTime());
        b.Network.HoldReplies();
        var inFlight = b.Locks.Mutex("order:42").TryAcquireAsync().AsTask();
        await Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()).Contains(Key), "the acquire has run");

        var closing = b.Locks.DisposeAsync().AsTask();
        await Should.ThrowAsync<LockUnavailableException>(() => inFlight.WithTestTimeout());
        b.Network.PassReplies();
        await closing.WithTestTimeout();

        (await server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task Disconnected_provider_closes_despite_an_unreleased_lease_and_a_pending_sweep()
    {
        await using var server = await RedisServer.StartAsync();
        var time = new ManualTime();
        var peer = await Peer.OpenAsync(server, configure: options => options.Ttl = TimeSpan.FromHours(1), time: time);
        var unreleased = await peer.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var swept = await peer.Locks.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await peer.DisconnectAsync();
        var releasing = swept.ReleaseAsync().AsTask();
        time.Advance(peer.Locks.Scripts.OperationDeadline);
        await Should.ThrowAsync<LockUnavailableException>(() => time.AdvanceSlowlyUntilAsync(releasing).WithTestTimeout());
        await Eventually.BecomesTrueAsync(() => peer.Locks.SweepCount == 1, "the failed release is swept");

        await peer.DisposeAsync().AsTask().WithTestTimeout();

        unreleased.Lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Waiter_is_served_after_the_server_restarts_without_its_data()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server);
        await using var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await server.UntilQueuedAsync(Key);

        await server.RestartAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
        (await server.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId);
    }

    [Fact]
    public async Task Waiter_rejoins_behind_the_caller_that_acquired_the_lock_after_a_restart()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server);
        await using var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var entriesBeforeRestart = await server.UntilQueuedAsync(Key);
        await b.DisconnectAsync();
        await server.RestartAsync();

        // Simulate another caller that acquires the lock before B can reconnect.
        await server.CliAsync("SET", Key, "v1/other/1/zzz/1", "PX", "60000");
        b.Network.AcceptConnections();

        var entriesAfterRestart = await server.UntilQueuedAsync(Key);
        entriesAfterRestart.ShouldNotBe(entriesBeforeRestart);
        waiting.IsCompleted.ShouldBeFalse();
        await server.CliAsync("DEL", Key);
        await using var lease = await waiting.WithTestTimeout();
        lease.LeaseId.ShouldBe(entriesAfterRestart[0]);
    }

    [Fact]
    public async Task During_an_outage_few_calls_are_attempted_and_every_caller_gets_the_reason()
    {
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server, configure: options => options.OperationDeadline = TimeSpan.FromSeconds(8));
        await peer.DisconnectAsync();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var failure = await Should.ThrowAsync<LockUnavailableException>(() => peer.Locks.Mutex("first").AcquireAsync(TimeSpan.Zero).AsTask());
                return failure.Message.Contains("no connection", StringComparison.Ordinal);
            },
            "the client has detected the outage");
        var before = CountAcquireCalls();

        var callers = Enumerable.Range(0, 200).Select(index => peer.Locks.Mutex($"n{index}").AcquireAsync(TimeSpan.Zero).AsTask()).ToArray();

        foreach (var caller in callers)
            (await Should.ThrowAsync<LockUnavailableException>(() => caller.WithTestTimeout())).Message.ShouldContain("no connection");
        (CountAcquireCalls() - before).ShouldBeLessThan(20);

        int CountAcquireCalls() => peer.Measured.Count("redislocking.call.locks", "redislocking.operation=acquire");
    }
}
