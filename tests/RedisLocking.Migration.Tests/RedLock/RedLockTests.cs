using RedisLocking.Testing;
using RedisLocking.TestSupport;
using RedLockNet;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the adapter against the wait, cancellation, loss and disposal behavior that RedLock.net documents.</summary>
[Tier.Unit]
public sealed class RedLockTests : IDisposable
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly TestLocks _locks;
    private readonly DistributedLockFactory _factory;

    public RedLockTests()
    {
        _locks = new TestLocks(_time);
        _factory = new DistributedLockFactory(_locks, _time);
    }

    public void Dispose()
    {
        _factory.Dispose();
        _locks.Dispose();
    }

    [Fact]
    public async Task A_lock_that_is_held_is_not_acquired_and_says_why()
    {
        var held = await _factory.CreateLockAsync("report", Expiry);
        State(held).ShouldBe((true, RedLockStatus.Acquired, "Acquired: 1, Conflicted: 0, Error: 0"));
        held.Resource.ShouldBe("report");

        // The clock is frozen, as it might be in an application's tests.
        var refused = await _factory.CreateLockAsync("report", Expiry).WithPatience();

        State(refused).ShouldBe((false, RedLockStatus.Conflicted, "Acquired: 0, Conflicted: 1, Error: 0"));
        refused.LockId.ShouldNotBe(held.LockId);
        (await _locks.Mutex("report").TryAcquireAsync()).ShouldBeNull();
        await refused.DisposeAsync();
        _locks.Held.ShouldBe(["report"]);
        await held.DisposeAsync();
        _locks.Held.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(10)]
    [InlineData(int.MaxValue)]
    public async Task A_waiter_gets_the_lock_when_it_is_released(int seconds)
    {
        var held = await _factory.CreateLockAsync("report", Expiry);
        var waiting = _factory.CreateLockAsync("report", Expiry, TimeSpan.FromSeconds(seconds), Retry);
        waiting.IsCompleted.ShouldBeFalse();

        await held.DisposeAsync();

        await using var next = await waiting.WithPatience();
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task A_waiter_gives_up_after_its_wait()
    {
        using var somebodyElse = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry, Wait, Retry);
        await _time.UntilArmedAsync();

        _time.Advance(Wait);

        (await waiting.WithPatience()).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 1)]
    [InlineData(1, 0)]
    public async Task Without_a_wait_or_a_retry_it_still_gets_a_lock_that_is_held_briefly(int wait, int retry)
    {
        var somebodyElse = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry, TimeSpan.FromSeconds(wait), TimeSpan.FromSeconds(retry));
        _time.Advance(TimeSpan.FromMilliseconds(399));

        somebodyElse.Dispose();

        await using var next = await waiting.WithPatience();
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Call_with_a_short_wait_time_waits_as_long_as_a_call_without_one()
    {
        var otherHolder = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry, TimeSpan.FromMilliseconds(50), Retry);
        _time.Advance(TimeSpan.FromMilliseconds(399));

        otherHolder.Dispose();

        await using var next = await waiting.WithPatience();
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task A_call_without_a_wait_gives_up_after_the_default_wait()
    {
        var somebodyElse = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry);

        _time.Advance(TimeSpan.FromMilliseconds(400));
        somebodyElse.Dispose();

        (await waiting.WithPatience()).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    [Fact]
    public async Task A_call_without_a_wait_may_take_locks_in_any_order()
    {
        using var locks = new TestLocks(_time, new DeadlockOptions { Order = { "a", "b" } });
        using var factory = new DistributedLockFactory(locks);
        await using var later = await locks.Mutex("b").AcquireAsync(Wait);

        await using var earlier = await factory.CreateLockAsync("a", Expiry);

        earlier.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Extensions_are_counted_while_the_lock_is_held()
    {
        var released = await _factory.CreateLockAsync("released", Expiry);
        var lost = await _factory.CreateLockAsync("lost", Expiry);
        released.ExtendCount.ShouldBe(0);
        _time.Advance(Expiry / 3);
        lost.ExtendCount.ShouldBe(1);
        _locks.Lose("lost");

        _time.Advance(Expiry);
        await released.DisposeAsync();
        _time.Advance(Expiry);

        (released.ExtendCount, lost.ExtendCount).ShouldBe((4, 1));
    }

    [Fact]
    public async Task A_store_that_does_not_answer_is_no_conflict()
    {
        using var outage = _locks.Fail();

        var refused = await _factory.CreateLockAsync("report", Expiry);

        State(refused).ShouldBe((false, RedLockStatus.NoQuorum, "Acquired: 0, Conflicted: 0, Error: 1"));
    }

    [Fact]
    public async Task A_waiter_tries_again_until_the_store_answers()
    {
        var outage = _locks.Fail();
        var waiting = _factory.CreateLockAsync("report", Expiry, Wait, Retry);
        await _time.UntilArmedAsync();
        _time.Advance(Retry);
        await _time.UntilArmedAsync();
        outage.Dispose();

        _time.Advance(Retry);

        await using var acquired = await waiting.WithPatience();
        acquired.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Cancellation_ends_the_wait()
    {
        using var somebodyElse = _locks.Hold("report");
        using var cancellation = new CancellationTokenSource();
        var waiting = _factory.CreateLockAsync("report", Expiry, Wait, Retry, cancellation.Token);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(waiting.WithPatience());
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_lost_lock_is_not_acquired_any_more()
    {
        await using var redLock = await _factory.CreateLockAsync("report", Expiry);

        _locks.Lose("report");

        State(redLock).ShouldBe((false, RedLockStatus.Expired, "Acquired: 0, Conflicted: 0, Error: 1"));
    }

    [Fact]
    public async Task A_second_disposal_does_not_free_the_next_holders_lock()
    {
        var redLock = await _factory.CreateLockAsync("report", Expiry);
        await redLock.DisposeAsync();
        State(redLock).ShouldBe((false, RedLockStatus.Unlocked, "Acquired: 0, Conflicted: 0, Error: 0"));
        await using var next = await _factory.CreateLockAsync("report", Expiry);

        await redLock.DisposeAsync();
        redLock.Dispose();

        _locks.Held.ShouldBe(["report"]);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(10)]
    [InlineData(90_000_000_000)]
    public async Task An_expiry_that_no_lease_can_have_is_replaced_by_the_nearest(long milliseconds)
    {
        await using var redLock = await _factory.CreateLockAsync("report", TimeSpan.FromMilliseconds(milliseconds));

        redLock.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Mistakes_are_exceptions()
    {
        await Should.ThrowAsync<ArgumentNullException>(() => _factory.CreateLockAsync(null!, Expiry));
        Should.Throw<ArgumentOutOfRangeException>(() => new DistributedLockFactory(_locks) { DefaultWait = Timeout.InfiniteTimeSpan })
            .Message.ShouldContain("between 0 and 1 min");
        await using var reader = await _locks.ReadLock("report").AcquireAsync(TimeSpan.Zero);
        (await Should.ThrowAsync<LockUnavailableException>(() => _factory.CreateLockAsync("report", Expiry))).IsOtherKind.ShouldBeTrue();

        _factory.Dispose();

        await Should.ThrowAsync<ObjectDisposedException>(() => _factory.CreateLockAsync("other", Expiry));
    }

    private static (bool IsAcquired, RedLockStatus Status, string Summary) State(IRedLock redLock) =>
        (redLock.IsAcquired, redLock.Status, redLock.InstanceSummary.ToString());
}
