namespace RedisLocking.TestSupport;

/// <summary>A manually advanced clock for code under test that creates timers on other threads, such as the engine.</summary>
/// <remarks>
/// Prefer <c>FakeTimeProvider</c> if the test's own thread creates every timer. That class runs a due callback on whichever thread creates or
/// changes a timer, so its <c>Advance</c> can return while another thread is still running the callback. It also moves the clock to the end
/// of the step first. This class fires each timer on the advancing thread, in order, with the clock at that timer's due time.
/// </remarks>
public sealed class ManualTime : TimeProvider
{
    private static readonly TimeSpan SlowAdvanceStep = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan QuickAdvanceStep = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly List<ManualTimer> _armed = [];
    private readonly DateTimeOffset _start;
    private TimeSpan _elapsed;
    private TimeSpan _wallClockOffset;
    private long _sequence;

    /// <summary>Initializes the clock to the specified time. The default is January 1, 2030.</summary>
    public ManualTime(DateTimeOffset? start = null) =>
        _start = (start ?? new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero)).ToUniversalTime();

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>Gets the number of pending timers. Tests assert that it's zero to detect leaks.</summary>
    public int ArmedTimers
    {
        get
        {
            lock (_gate)
                return _armed.Count;
        }
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow()
    {
        lock (_gate)
            return _start + _wallClockOffset + _elapsed;
    }

    /// <inheritdoc/>
    public override long GetTimestamp()
    {
        lock (_gate)
            return _elapsed.Ticks;
    }

    /// <inheritdoc/>
    /// <remarks>A timer that is due immediately fires on the thread pool, like a real timer, rather than during this call.</remarks>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new ManualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Advances the clock and fires the timers that become due.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The duration is negative.</exception>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        TimeSpan end;
        lock (_gate)
            end = _elapsed + by;

        while (TakeNextDue(end) is { } due)
            due.Fire();
    }

    /// <summary>Adjusts only the wall clock, as an administrator or NTP would. Timestamps and timers aren't affected.</summary>
    public void StepWallClock(TimeSpan by)
    {
        lock (_gate)
            _wallClockOffset += by;
    }

    /// <summary>Waits until the specified number of timers is pending, so that a test doesn't advance the clock too early.</summary>
    public Task UntilArmedAsync(int timers = 1) =>
        Eventually.BecomesTrueAsync(() => ArmedTimers >= timers, $"{timers} timers were armed");

    /// <summary>
    /// Advances the clock at one tenth of real time until the task completes. Use this method for code that delays between retries while it waits for
    /// a real event, such as a reconnection.
    /// </summary>
    public async Task AdvanceSlowlyUntilAsync(Task task)
    {
        ArgumentNullException.ThrowIfNull(task);
        while (!await task.CompletesWithinAsync(SlowAdvanceStep * 10))
            Advance(SlowAdvanceStep);
        await task;
    }

    /// <inheritdoc cref="AdvanceSlowlyUntilAsync(Task)"/>
    public async Task<T> AdvanceSlowlyUntilAsync<T>(Task<T> task)
    {
        await AdvanceSlowlyUntilAsync((Task)task);
        return await task;
    }

    /// <summary>
    /// Advances the clock at up to 20 times real time until the task completes. Use this method only if the test expects a timeout, because any
    /// call in flight can miss its deadline.
    /// </summary>
    public async Task AdvanceQuicklyUntilAsync(Task task)
    {
        ArgumentNullException.ThrowIfNull(task);
        while (!await task.CompletesWithinAsync(QuickAdvanceStep / 20))
            Advance(QuickAdvanceStep);
        await task;
    }

    /// <summary>Arms a timer, or disarms it if the due time is infinite.</summary>
    internal void Schedule(ManualTimer timer, TimeSpan dueTime, TimeSpan period)
    {
        lock (_gate)
        {
            _armed.Remove(timer);
            timer.Period = period;
            if (dueTime > TimeSpan.Zero)
            {
                Arm(timer, _elapsed + dueTime);
                return;
            }

            if (dueTime == Timeout.InfiniteTimeSpan)
                return;

            if (period > TimeSpan.Zero)
                Arm(timer, _elapsed + period);
        }

        // The timer is due immediately.
        ThreadPool.QueueUserWorkItem(static due => due.Fire(), timer, preferLocal: false);
    }

    // Moves the clock to the next due timer and returns that timer. If none is due by the end, moves the clock to the end and returns null.
    private ManualTimer? TakeNextDue(TimeSpan end)
    {
        lock (_gate)
        {
            var next = _armed.MinBy(timer => (timer.Due, timer.Sequence));
            if (next is null || next.Due > end)
            {
                MoveTo(end);
                return null;
            }

            _armed.Remove(next);
            MoveTo(next.Due);
            if (next.Period > TimeSpan.Zero)
                Arm(next, next.Due + next.Period);
            return next;
        }
    }

    // Never move the clock backward. Another thread might have advanced it further.
    private void MoveTo(TimeSpan elapsed) => _elapsed = elapsed > _elapsed ? elapsed : _elapsed;

    private void Arm(ManualTimer timer, TimeSpan due)
    {
        timer.Due = due;
        timer.Sequence = ++_sequence;
        _armed.Add(timer);
    }
}
