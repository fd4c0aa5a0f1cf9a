using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that when a waiter leaves just as the lock is handed off to it, the lock goes to the next waiter and nothing leaks.</summary>
[Tier.System]
public sealed class GivingUpTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    // B's clock is frozen, so its polls and timeout occur only when a test advances it. C's clock is also frozen, so C can be served only by a
    // message, not by the expiration of a handoff window.
    private readonly ManualTime _time = new();
    private Peer _a = null!, _b = null!, _c = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _a = DisposeAfterTest(await Peer.OpenAsync(Server));
        _b = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
        _c = DisposeAfterTest(await Peer.OpenAsync(Server, time: new ManualTime()));
    }

    [Fact]
    public async Task A_grant_that_is_on_its_way_to_a_cancelled_waiter_is_passed_on()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        using var cancellation = new CancellationTokenSource();
        var leaving = _b.Locks.Mutex("order:42").AcquireAsync(Long, cancellation.Token).AsTask();
        var next = await GrantUnheardAsync(holder);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithPatience());
        await PassedOnAsync(next);
    }

    [Fact]
    public async Task A_grant_that_is_on_its_way_to_a_waiter_whose_time_is_over_is_passed_on()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var leaving = _b.Locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(200)).AsTask();
        var next = await GrantUnheardAsync(holder);

        _time.Advance(TimeSpan.FromMilliseconds(220));

        (await leaving.WithPatience()).ShouldBeNull();
        await PassedOnAsync(next);
    }

    [Fact]
    public async Task A_grant_that_was_found_by_an_ask_while_its_waiter_gave_up_is_passed_on()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        using var cancellation = new CancellationTokenSource();
        var leaving = await _b.JoinSlowlyAsync(() => _b.Locks.Mutex("order:42").AcquireAsync(Long, cancellation.Token));
        var next = await GrantUnheardAsync(holder);
        _time.Advance(TimeSpan.FromMilliseconds(300));
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("PTTL", Key)).Number > 5_000, "the poll has extended the lock to the full TTL");

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithPatience());
        await PassedOnAsync(next);
    }

    [Fact]
    public async Task A_waiter_whose_time_ends_while_an_ask_is_on_its_way_leaves_the_queue_with_the_answer()
    {
        await using var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        var leaving = _b.Locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(400)).AsTask();
        await _b.UntilJoinedAsync();
        _b.Network.HoldReplies();
        var answered = _b.Network.ScriptCalls;
        await Eventually.BecomesTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(10));
                return _b.Network.ScriptCalls > answered;
            },
            "a poll was sent");
        _time.Advance(TimeSpan.FromMilliseconds(500));
        leaving.IsCompleted.ShouldBeFalse();
        _b.Network.PassReplies();

        (await leaving.WithPatience()).ShouldBeNull();
        await Server.UntilQueuedAsync(Key, places: 0);

        // No local waiter remains, so the next call goes to Redis.
        var before = _b.Network.ScriptCalls;
        (await _b.Locks.Mutex("order:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
        _b.Network.ScriptCalls.ShouldBeGreaterThan(before);
    }

    [Fact]
    public async Task A_grant_whose_waiter_left_goes_to_the_next_one_of_the_same_process()
    {
        var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        using var cancellation = new CancellationTokenSource();
        var leaving = _b.Locks.Mutex("order:42").AcquireAsync(Long, cancellation.Token).AsTask();
        var heir = _b.Locks.Mutex("order:42").AcquireAsync(Long).AsTask();
        var rival = await GrantUnheardAsync(holder);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithPatience());
        _b.Network.PassReplies();

        await using (var lease = await heir.WithPatience())
        {
            rival.IsCompleted.ShouldBeFalse();
        }

        await using var last = await rival.WithPatience();
    }

    [Fact]
    public async Task A_waiter_that_gives_up_while_it_is_cut_off_leaves_as_soon_as_it_is_back()
    {
        await using var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        using var cancellation = new CancellationTokenSource();
        var leaving = _c.Locks.Mutex("order:42").AcquireAsync(Long, cancellation.Token).AsTask();
        await Server.UntilQueuedAsync(Key);
        await _c.CutOffAsync();

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithPatience());
        (await Server.PlacesAsync(Key)).Count.ShouldBe(1);
        _c.Network.AcceptConnections();

        await Server.UntilQueuedAsync(Key, places: 0);
        holder.ThrowIfLost();
    }

    /// <summary>Hands off the lock to B while holding back its message, with C queued behind B. Returns C's pending acquire.</summary>
    private async Task<Task<ILockLease>> GrantUnheardAsync(ILockLease holder)
    {
        await _b.UntilJoinedAsync();
        var next = _c.Locks.Mutex("order:42").AcquireAsync(Long).AsTask();
        await Server.UntilQueuedAsync(Key, places: 2);
        _b.Network.HoldReplies();
        await holder.DisposeAsync();
        await Server.UntilHeldByAsync(Key, _b);
        return next;
    }

    private async Task PassedOnAsync(Task<ILockLease> next)
    {
        var lease = await next.WithPatience();

        // Deliver what was in flight to B. It must not affect C's lease.
        _b.Network.PassReplies();
        await using (await _b.Locks.Mutex("another").AcquireAsync(TimeSpan.Zero).WithPatience())
        {
        }

        await Eventually.BecomesTrueAsync(() => _b.Locks.Sweeping == 0, "nothing is swept");
        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();
        (await Server.KeysAsync()).ShouldBe(["locks:token"]);
    }
}
