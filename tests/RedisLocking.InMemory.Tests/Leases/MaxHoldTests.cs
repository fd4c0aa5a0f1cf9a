using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Leases;

[Tier.Unit]
public sealed class MaxHoldTests : IDisposable
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan OneTick = TimeSpan.FromTicks(1);

    private readonly ManualTime _time = new();
    private readonly InMemoryLockProvider _locks;

    public MaxHoldTests() => _locks = new InMemoryLockProvider(new InMemoryLockOptions { MaxHold = MaxHold }, _time);

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Lease_is_lost_exactly_when_MaxHold_elapses()
    {
        var lease = await AcquireAsync();
        var lost = lease.Lost;

        _time.Advance(MaxHold - OneTick);
        lost.IsCancellationRequested.ShouldBeFalse();
        lease.ThrowIfLost();
        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();

        _time.Advance(OneTick);
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldBe(
            "The lease on lock 'order:42' is lost: it was held for its MaxHold of 00:00:05. Another caller might hold the lock.");
        lost.IsCancellationRequested.ShouldBeTrue();
        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Lock_passes_to_the_next_waiter_at_the_moment_MaxHold_elapses_within_one_clock_step()
    {
        var lease = await AcquireAsync();
        var next = _locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        var afterNext = _locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();

        _time.Advance(2 * MaxHold);

        // The second hold time started when the first one ended, in the middle of the step.
        Should.Throw<LockLostException>(lease.ThrowIfLost);
        Should.Throw<LockLostException>((await next.WithTestTimeout()).ThrowIfLost);
        (await afterNext.WithTestTimeout()).ThrowIfLost();
    }

    [Fact]
    public async Task ReleaseAsync_returns_false_after_MaxHold()
    {
        var lease = await AcquireAsync();
        _time.Advance(MaxHold);

        (await lease.ReleaseAsync()).ShouldBeFalse();

        // A second release returns the same result.
        (await lease.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task MaxHold_of_the_lock_takes_precedence_over_the_provider_option()
    {
        var lease = await _locks.Mutex("order:42", new LeaseOptions { MaxHold = 2 * MaxHold }).AcquireAsync(TimeSpan.Zero);

        _time.Advance(MaxHold);
        lease.ThrowIfLost();
        _time.Advance(MaxHold);

        Should.Throw<LockLostException>(lease.ThrowIfLost);
    }

    [Theory]
    [InlineData(60, 1000)]
    [InlineData(4.5, 500)]
    public async Task RetryAfter_never_exceeds_the_remaining_MaxHold(double maxHoldSeconds, int expectedMilliseconds)
    {
        var options = new LeaseOptions { MaxHold = TimeSpan.FromSeconds(maxHoldSeconds) };
        await using var lease = await _locks.Mutex("order:42", options).AcquireAsync(TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(4));

        var conflict = await Should.ThrowAsync<LockConflictException>(async () => await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero));

        conflict.RetryAfter.ShouldBe(TimeSpan.FromMilliseconds(expectedMilliseconds));
    }

    [Fact]
    public async Task RetryAfter_equals_a_short_TTL()
    {
        await using var lease = await _locks.Mutex("order:42", new LeaseOptions { Ttl = LeaseOptions.MinTtl }).AcquireAsync(TimeSpan.Zero);

        var conflict = await Should.ThrowAsync<LockConflictException>(async () => await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero));

        conflict.RetryAfter.ShouldBe(LeaseOptions.MinTtl);
    }

    [Fact]
    public async Task Release_stops_the_MaxHold_timer()
    {
        var lease = await AcquireAsync();
        _time.ArmedTimers.ShouldBe(1);

        await lease.DisposeAsync();

        _time.ArmedTimers.ShouldBe(0);
    }

    private async Task<ILockLease> AcquireAsync() => await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
}
