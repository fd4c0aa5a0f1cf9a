namespace RedisLocking.TestSupport.Tests.Time;

[Tier.Unit]
public sealed class ManualTimeTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Advance_moves_the_wall_clock_and_the_timestamp_equally()
    {
        var utc = _time.GetUtcNow();
        var timestamp = _time.GetTimestamp();

        _time.Advance(TimeSpan.FromMilliseconds(1234.5));

        (_time.GetUtcNow() - utc).ShouldBe(TimeSpan.FromMilliseconds(1234.5));
        _time.GetElapsedTime(timestamp).ShouldBe(TimeSpan.FromMilliseconds(1234.5));
    }

    [Fact]
    public void Advance_throws_for_a_negative_duration() =>
        Should.Throw<ArgumentOutOfRangeException>(() => _time.Advance(TimeSpan.FromTicks(-1)));

    [Fact]
    public void StepWallClock_does_not_affect_timestamps_or_timers()
    {
        var utc = _time.GetUtcNow();
        var timestamp = _time.GetTimestamp();
        using var timer = CreateRecorder(TimeSpan.FromMinutes(1));

        _time.StepWallClock(TimeSpan.FromHours(-2));
        _time.Advance(TimeSpan.FromSeconds(59));

        (_time.GetUtcNow() - utc).ShouldBe(TimeSpan.FromHours(-2) + TimeSpan.FromSeconds(59));
        _time.GetElapsedTime(timestamp).ShouldBe(TimeSpan.FromSeconds(59));
        timer.Times.ShouldBeEmpty();
    }

    [Fact]
    public void Advance_fires_timers_in_order_with_the_clock_at_each_due_time()
    {
        var start = _time.GetUtcNow();
        var fired = new List<(string, TimeSpan)>();
        using var late = _time.CreateTimer(_ => fired.Add(("late", _time.GetUtcNow() - start)), null, TimeSpan.FromSeconds(3), Timeout.InfiniteTimeSpan);
        using var early = _time.CreateTimer(_ => fired.Add(("early", _time.GetUtcNow() - start)), null, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);
        using var second = _time.CreateTimer(_ => fired.Add(("second", _time.GetUtcNow() - start)), null, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);

        _time.Advance(TimeSpan.FromSeconds(10));

        fired.ShouldBe([("early", TimeSpan.FromSeconds(1)), ("second", TimeSpan.FromSeconds(1)), ("late", TimeSpan.FromSeconds(3))]);
        (_time.GetUtcNow() - start).ShouldBe(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void Advance_fires_a_timer_that_is_armed_by_another_callback()
    {
        using var second = CreateRecorder(Timeout.InfiniteTimeSpan);
        using var first = _time.CreateTimer(
            _ => second.Change(TimeSpan.FromSeconds(1)), null, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);

        _time.Advance(TimeSpan.FromSeconds(5));

        second.Times.ShouldBe([TimeSpan.FromSeconds(2)]);
    }

    [Fact]
    public void Advance_fires_a_periodic_timer_once_per_period()
    {
        using var timer = CreateRecorder(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2));

        _time.Advance(TimeSpan.FromSeconds(5.5));

        timer.Times.ShouldBe([TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(5)]);
        _time.ArmedTimers.ShouldBe(1);
    }

    [Fact]
    public void Changed_due_time_is_measured_from_the_current_time()
    {
        using var timer = CreateRecorder(TimeSpan.FromSeconds(2));

        _time.Advance(TimeSpan.FromSeconds(1));
        timer.Change(TimeSpan.FromSeconds(2));
        _time.Advance(TimeSpan.FromSeconds(10));

        timer.Times.ShouldBe([TimeSpan.FromSeconds(3)]);
    }

    [Fact]
    public void Disposed_timer_is_disarmed_and_never_fires()
    {
        var timer = CreateRecorder(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));

        timer.Dispose();
        _time.Advance(TimeSpan.FromMinutes(1));

        timer.Times.ShouldBeEmpty();
        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public void Changing_a_disposed_timer_has_no_effect()
    {
        var timer = CreateRecorder(TimeSpan.FromSeconds(1));
        timer.Dispose();

        timer.Change(TimeSpan.FromSeconds(1)).ShouldBeFalse();

        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public async Task Timer_that_is_due_immediately_fires_without_Advance()
    {
        var fired = new TaskCompletionSource<int>();

        using var timer = _time.CreateTimer(
            _ => fired.SetResult(Environment.CurrentManagedThreadId), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);

        await fired.Task.WithTestTimeout();
    }

    [Fact]
    public void CreateTimer_throws_for_a_due_time_that_is_out_of_range()
    {
        Should.Throw<ArgumentOutOfRangeException>(() => CreateRecorder(TimeSpan.FromDays(60)));
        Should.Throw<ArgumentOutOfRangeException>(() => CreateRecorder(TimeSpan.FromSeconds(-2)));
        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public async Task Manual_clock_drives_Task_Delay_and_CancellationTokenSource()
    {
        var delay = Task.Delay(TimeSpan.FromHours(1), _time);
        using var cancellation = new CancellationTokenSource(TimeSpan.FromHours(2), _time);
        await _time.UntilArmedAsync(2);

        _time.Advance(TimeSpan.FromHours(1));
        await delay.WithTestTimeout();
        cancellation.IsCancellationRequested.ShouldBeFalse();

        _time.Advance(TimeSpan.FromHours(1));
        cancellation.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Concurrent_Advance_calls_fire_each_timer_once()
    {
        var fired = 0;
        var timers = Enumerable.Range(1, 1000)
            .Select(second => _time.CreateTimer(_ => Interlocked.Increment(ref fired), null, TimeSpan.FromSeconds(second), Timeout.InfiniteTimeSpan))
            .ToList();

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() =>
        {
            for (var step = 0; step < 1000; step++)
                _time.Advance(TimeSpan.FromSeconds(1));
        })));

        fired.ShouldBe(timers.Count);
        _time.ArmedTimers.ShouldBe(0);
    }

    private Recorder CreateRecorder(TimeSpan dueTime, TimeSpan? period = null) => new(_time, dueTime, period ?? Timeout.InfiniteTimeSpan);

    private sealed class Recorder : IDisposable
    {
        private readonly ITimer _timer;

        public Recorder(ManualTime time, TimeSpan dueTime, TimeSpan period)
        {
            var start = time.GetTimestamp();
            _timer = time.CreateTimer(_ => Times.Add(time.GetElapsedTime(start)), null, dueTime, period);
        }

        public List<TimeSpan> Times { get; } = [];

        public bool Change(TimeSpan dueTime) => _timer.Change(dueTime, Timeout.InfiniteTimeSpan);

        public void Dispose() => _timer.Dispose();
    }
}
