using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that when a waiter leaves just as the lock is handed off to it, the lock goes to the next waiter and nothing leaks.</summary>
[Tier.System]
public sealed class AbandonedHandoffTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // B's clock is frozen, so its polls and timeout occur only when a test advances it. C's clock is also frozen, so C can be served only by a
    // message, not by the expiration of a handoff window.
    private readonly ManualTime _time = new();
    private Peer _a = null!;
    private Peer _b = null!;
    private Peer _c = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _a = DisposeAfterTest(await Peer.OpenAsync(Server, configure: HandoffWindows.UseExtended));
        _b = DisposeAfterTest(await Peer.OpenAsync(Server, configure: HandoffWindows.UseExtended, time: _time));
        _c = DisposeAfterTest(await Peer.OpenAsync(Server, configure: HandoffWindows.UseExtended, time: new ManualTime()));
    }

    [Fact]
    public async Task Handoff_in_flight_to_a_canceled_waiter_goes_to_the_next_waiter()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var leaving = _b.Locks.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        var next = await HandOffWithoutMessageAsync(holder);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());
        await ShouldBePassedOnAsync(next);
    }

    [Fact]
    public async Task Handoff_in_flight_to_a_waiter_that_timed_out_goes_to_the_next_waiter()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var leaving = _b.Locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(200)).AsTask();
        var next = await HandOffWithoutMessageAsync(holder);

        _time.Advance(TimeSpan.FromMilliseconds(220));

        (await leaving.WithTestTimeout()).ShouldBeNull();
        await ShouldBePassedOnAsync(next);
    }

    [Fact]
    public async Task Handoff_that_a_poll_accepted_for_a_canceled_waiter_goes_to_the_next_waiter()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var mutex = _b.Locks.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromMinutes(10) });
        var leaving = await _b.JoinSlowlyAsync(() => mutex.AcquireAsync(LongWait, cancellation.Token));
        var next = await HandOffWithoutMessageAsync(holder);

        // Advance past the poll interval of 250 ms, so that B polls and accepts the handoff.
        _time.Advance(TimeSpan.FromMilliseconds(300));
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("PTTL", Key)).Number > 300_000, "the poll has extended the lock to the full TTL");

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());
        await ShouldBePassedOnAsync(next);
    }

    [Fact]
    public async Task Waiter_that_times_out_during_a_poll_leaves_the_queue_when_the_reply_arrives()
    {
        await using var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var leaving = _b.Locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(400)).AsTask();
        await _b.UntilJoinedAsync();
        _b.Network.HoldReplies();
        var callsBefore = _b.Network.ScriptCalls;
        await Eventually.BecomesTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(10));
                return _b.Network.ScriptCalls > callsBefore;
            },
            "a poll was sent");

        // The wait expires while the reply to the poll is held back.
        _time.Advance(TimeSpan.FromMilliseconds(500));
        leaving.IsCompleted.ShouldBeFalse();
        _b.Network.PassReplies();

        (await leaving.WithTestTimeout()).ShouldBeNull();
        await Server.UntilQueuedAsync(Key, entries: 0);

        // No local waiter remains, so the next call goes to Redis.
        var before = _b.Network.ScriptCalls;
        (await _b.Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        _b.Network.ScriptCalls.ShouldBeGreaterThan(before);
    }

    [Fact]
    public async Task Handoff_whose_waiter_left_goes_to_the_next_waiter_in_the_same_process()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var leaving = _b.Locks.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        var nextLocal = _b.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var competitor = await HandOffWithoutMessageAsync(holder);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());
        _b.Network.PassReplies();

        await using (var lease = await nextLocal.WithTestTimeout())
        {
            competitor.IsCompleted.ShouldBeFalse();
        }

        await using var last = await competitor.WithTestTimeout();
    }

    [Fact]
    public async Task Waiter_that_is_canceled_while_disconnected_leaves_the_queue_after_a_reconnect()
    {
        await using var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var leaving = _c.Locks.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        await Server.UntilQueuedAsync(Key);
        await _c.DisconnectAsync();

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());
        (await Server.GetQueueEntriesAsync(Key)).Count.ShouldBe(1);
        _c.Network.AcceptConnections();

        await Server.UntilQueuedAsync(Key, entries: 0);
        holder.ThrowIfLost();
    }

    /// <summary>Hands off the lock to B while holding back its message, with C queued behind B. Returns C's pending acquire.</summary>
    private async Task<Task<ILockLease>> HandOffWithoutMessageAsync(ILockLease holder)
    {
        await _b.UntilJoinedAsync();
        var next = _c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Server.UntilQueuedAsync(Key, entries: 2);
        _b.Network.HoldReplies();
        await holder.DisposeAsync();
        await Server.UntilHeldByAsync(Key, _b);
        return next;
    }

    private async Task ShouldBePassedOnAsync(Task<ILockLease> next)
    {
        var lease = await next.WithTestTimeout();

        // Deliver what was in flight to B. It must not affect C's lease.
        _b.Network.PassReplies();
        await using (await _b.Locks.Mutex("another").AcquireAsync(TimeSpan.Zero).WithTestTimeout())
        {
            // After this round trip, everything that was in flight to B has arrived.
        }

        await Eventually.BecomesTrueAsync(() => _b.Locks.SweepCount == 0, "no sweep is pending");
        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }
}
