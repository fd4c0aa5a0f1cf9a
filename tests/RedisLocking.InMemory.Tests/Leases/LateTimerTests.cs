using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Leases;

/// <summary>Verifies that a lease's state follows the clock even if an overloaded process fires its timers late.</summary>
[Tier.Unit]
public sealed class LateTimerTests : IDisposable
{
    private static readonly LeaseOptions FiveSecondMaxHold = new() { MaxHold = TimeSpan.FromSeconds(5) };

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryLockProvider _locks;

    public LateTimerTests() => _locks = new InMemoryLockProvider(timeProvider: new TimerlessTimeProvider(_time));

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task ReleaseAsync_after_MaxHold_returns_false_and_releases_the_lock()
    {
        var lease = await _locks.Mutex("order:42", FiveSecondMaxHold).AcquireAsync(TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(5));

        (await lease.ReleaseAsync()).ShouldBeFalse();

        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task ThrowIfLost_after_MaxHold_throws_and_hands_off_the_lock()
    {
        var lease = await _locks.Mutex("order:42", FiveSecondMaxHold).AcquireAsync(TimeSpan.Zero);
        var waiting = _locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan);
        _time.Advance(TimeSpan.FromSeconds(5));

        Should.Throw<LockLostException>(lease.ThrowIfLost);

        (await waiting.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    private sealed class TimerlessTimeProvider(TimeProvider clock) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => new InertTimer();
    }

    private sealed class InertTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
