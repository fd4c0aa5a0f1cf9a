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
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMilliseconds(400);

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
    public async Task RedLock_status_is_Conflicted_when_another_caller_holds_the_lock()
    {
        var held = await _factory.CreateLockAsync("report", Expiry);
        GetState(held).ShouldBe((true, RedLockStatus.Acquired, "Acquired: 1, Conflicted: 0, Error: 0"));
        held.Resource.ShouldBe("report");

        // The clock is frozen, as it might be in an application's tests.
        var failed = await _factory.CreateLockAsync("report", Expiry).WithTestTimeout();

        GetState(failed).ShouldBe((false, RedLockStatus.Conflicted, "Acquired: 0, Conflicted: 1, Error: 0"));
        failed.LockId.ShouldNotBe(held.LockId);
        (await _locks.Mutex("report").TryAcquireAsync()).ShouldBeNull();
        await failed.DisposeAsync();
        _locks.Held.ShouldBe(["report"]);
        await held.DisposeAsync();
        _locks.Held.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(10)]
    [InlineData(int.MaxValue)]
    public async Task RedLock_waiter_acquires_the_lock_when_it_is_released(int seconds)
    {
        var held = await _factory.CreateLockAsync("report", Expiry);
        var waiting = _factory.CreateLockAsync("report", Expiry, TimeSpan.FromSeconds(seconds), Retry);
        waiting.IsCompleted.ShouldBeFalse();

        await held.DisposeAsync();

        await using var next = await waiting.WithTestTimeout();
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task RedLock_waiter_reports_Conflicted_after_its_wait_time()
    {
        using var otherHolder = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry, Wait, Retry);
        await _time.UntilArmedAsync();

        _time.Advance(Wait);

        (await waiting.WithTestTimeout()).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 1)]
    [InlineData(1, 0)]
    public async Task Call_without_a_wait_or_retry_time_acquires_a_briefly_held_lock(int waitSeconds, int retrySeconds)
    {
        var otherHolder = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry, TimeSpan.FromSeconds(waitSeconds), TimeSpan.FromSeconds(retrySeconds));
        _time.Advance(DefaultWait - TimeSpan.FromMilliseconds(1));

        otherHolder.Dispose();

        await using var next = await waiting.WithTestTimeout();
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Call_with_a_short_wait_time_waits_as_long_as_a_call_without_one()
    {
        var otherHolder = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry, TimeSpan.FromMilliseconds(50), Retry);
        _time.Advance(DefaultWait - TimeSpan.FromMilliseconds(1));

        otherHolder.Dispose();

        await using var next = await waiting.WithTestTimeout();
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Call_without_a_wait_time_reports_Conflicted_after_the_default_wait()
    {
        var otherHolder = _locks.Hold("report");
        var waiting = _factory.CreateLockAsync("report", Expiry);

        _time.Advance(DefaultWait);
        otherHolder.Dispose();

        (await waiting.WithTestTimeout()).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    [Fact]
    public async Task Call_without_a_wait_time_is_exempt_from_the_lock_order()
    {
        using var locks = new TestLocks(_time, new DeadlockOptions { Order = { "a", "b" } });
        using var factory = new DistributedLockFactory(locks);
        await using var leaseOnB = await locks.Mutex("b").AcquireAsync(Wait);

        await using var redLockOnA = await factory.CreateLockAsync("a", Expiry);

        redLockOnA.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task ExtendCount_increases_only_while_the_lock_is_held()
    {
        var released = await _factory.CreateLockAsync("released", Expiry);
        var lost = await _factory.CreateLockAsync("lost", Expiry);
        released.ExtendCount.ShouldBe(0);

        // The count increases three times per expiry.
        _time.Advance(Expiry / 3);
        lost.ExtendCount.ShouldBe(1);
        _locks.Lose("lost");

        _time.Advance(Expiry);
        await released.DisposeAsync();
        _time.Advance(Expiry);

        released.ExtendCount.ShouldBe(4);
        lost.ExtendCount.ShouldBe(1);
    }

    [Fact]
    public async Task RedLock_status_is_NoQuorum_when_the_store_is_unavailable()
    {
        using var outage = _locks.Fail();

        var failed = await _factory.CreateLockAsync("report", Expiry);

        GetState(failed).ShouldBe((false, RedLockStatus.NoQuorum, "Acquired: 0, Conflicted: 0, Error: 1"));
    }

    [Fact]
    public async Task RedLock_waiter_retries_until_the_store_is_available()
    {
        var outage = _locks.Fail();
        var waiting = _factory.CreateLockAsync("report", Expiry, Wait, Retry);
        await _time.UntilArmedAsync();
        _time.Advance(Retry);
        await _time.UntilArmedAsync();
        outage.Dispose();

        _time.Advance(Retry);

        await using var acquired = await waiting.WithTestTimeout();
        acquired.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Canceled_RedLock_wait_throws_and_leaves_nothing_locked()
    {
        using var otherHolder = _locks.Hold("report");
        using var cancellation = new CancellationTokenSource();
        var waiting = _factory.CreateLockAsync("report", Expiry, Wait, Retry, cancellation.Token);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(waiting.WithTestTimeout());
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task RedLock_status_is_Expired_after_the_lease_is_lost()
    {
        await using var redLock = await _factory.CreateLockAsync("report", Expiry);

        _locks.Lose("report");

        GetState(redLock).ShouldBe((false, RedLockStatus.Expired, "Acquired: 0, Conflicted: 0, Error: 1"));
    }

    [Fact]
    public async Task Disposing_a_RedLock_twice_does_not_release_the_next_holders_lock()
    {
        var redLock = await _factory.CreateLockAsync("report", Expiry);
        await redLock.DisposeAsync();
        GetState(redLock).ShouldBe((false, RedLockStatus.Unlocked, "Acquired: 0, Conflicted: 0, Error: 0"));
        await using var next = await _factory.CreateLockAsync("report", Expiry);

        await redLock.DisposeAsync();
        redLock.Dispose();

        _locks.Held.ShouldBe(["report"]);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(10)]
    [InlineData(90_000_000_000)]
    public async Task Out_of_range_expiry_is_accepted(long milliseconds)
    {
        await using var redLock = await _factory.CreateLockAsync("report", TimeSpan.FromMilliseconds(milliseconds));

        redLock.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    public async Task Factory_throws_for_invalid_arguments_mixed_lock_types_and_use_after_disposal()
    {
        await Should.ThrowAsync<ArgumentNullException>(() => _factory.CreateLockAsync(null!, Expiry));
        Should.Throw<ArgumentOutOfRangeException>(() => new DistributedLockFactory(_locks) { DefaultWait = Timeout.InfiniteTimeSpan })
            .Message.ShouldContain("between 0 and 1 min");

        await using var reader = await _locks.ReadLock("report").AcquireAsync(TimeSpan.Zero);
        (await Should.ThrowAsync<LockUnavailableException>(() => _factory.CreateLockAsync("report", Expiry))).IsOtherKind.ShouldBeTrue();

        _factory.Dispose();

        await Should.ThrowAsync<ObjectDisposedException>(() => _factory.CreateLockAsync("other", Expiry));
    }

    private static (bool IsAcquired, RedLockStatus Status, string Summary) GetState(IRedLock redLock) =>
        (redLock.IsAcquired, redLock.Status, redLock.InstanceSummary.ToString());
}
