using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Timing;

[Tier.Unit]
public sealed class MonotonicClockTests(RedisServerFixture redis)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly ManualTime _machine = new();

    [Fact]
    public void Changing_only_the_date_of_a_custom_clock_does_not_advance_monotonic_time()
    {
        var time = new CustomDateProvider(_machine);
        var clock = new MonotonicClock(time, _machine);

        time.Today += Day;
        _machine.Advance(Moment);

        clock.Now.ShouldBe(Moment);
    }

    [Fact]
    public void Machine_suspension_is_detected_with_a_custom_clock()
    {
        var clock = new MonotonicClock(new CustomDateProvider(_machine), _machine);

        _machine.StepWallClock(Day);
        _machine.Advance(Moment);

        clock.Now.ShouldBe(Day + Moment);
    }

    [Fact]
    [Tier.System]
    public async Task Changing_only_the_date_of_a_custom_clock_loses_no_lease()
    {
        var time = new CustomDateProvider(TimeProvider.System);
        var options = new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = Providers.NewPrefix() };
        options.OperationDeadline = TestTimeouts.ServerCall;
        await using var locks = new RedisLockProvider(options, time);
        var lease = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        time.Today += Day;
        await Task.Delay(Moment); // The clocks are compared once per millisecond.

        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private sealed class CustomDateProvider(TimeProvider machine) : TimeProvider
    {
        public DateTimeOffset Today { get; set; } = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override long TimestampFrequency => machine.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => Today;

        public override long GetTimestamp() => machine.GetTimestamp();
    }
}
