using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a dead waiter doesn't block other waiters.</summary>
[Tier.System]
public sealed class DeadWaiterTests(ITestOutputHelper output)
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // The clock of a dead process is frozen, so the process never polls, regardless of the load on the test machine.
    private readonly ManualTime _deadProcessTime = new();

    // A live process with a frozen clock can be served only by a message.
    private readonly ManualTime _liveProcessTime = new();

    [Fact]
    public async Task First_waiter_that_died_before_the_release_is_skipped_immediately()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server, time: _deadProcessTime);
        await using var c = await Peer.OpenAsync(server, time: _liveProcessTime);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _ = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await b.UntilJoinedAsync();
        var next = c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var entries = await server.UntilQueuedAsync(Key, entries: 2);
        await b.DisconnectAsync();
        await server.UntilUnsubscribedAsync(b);

        await holder.DisposeAsync();
        await using var lease = await next.WithTestTimeout();

        // C's clock is frozen, so C would never have detected the end of the dead waiter's handoff window.
        c.CountHandoffs("remote").ShouldBe(1);
        lease.LeaseId.ShouldBe(entries[1]);
        (await server.GetQueueEntriesAsync(Key)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Lock_is_free_after_a_release_when_every_waiter_is_dead()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server, time: _deadProcessTime);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _ = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await b.UntilJoinedAsync();
        await b.DisconnectAsync();
        await server.UntilUnsubscribedAsync(b);

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    public async Task Waiter_that_dies_after_a_handoff_blocks_the_lock_for_the_handoff_window_rather_than_the_TTL()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var b = await Peer.OpenAsync(server, time: _deadProcessTime);
        await using var c = await Peer.OpenAsync(server);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _ = b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await b.UntilJoinedAsync();
        var next = c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await server.UntilQueuedAsync(Key, entries: 2);

        b.Network.HoldReplies();
        var startedAt = TimeProvider.System.GetTimestamp();
        await holder.DisposeAsync();
        await b.DisconnectAsync();
        await using var lease = await next.WithTestTimeout();

        var waited = TimeProvider.System.GetElapsedTime(startedAt);
        output.WriteLine($"served after {waited.TotalMilliseconds:0} ms");
        waited.ShouldBeLessThan(TimeSpan.FromSeconds(10));
    }
}
