namespace RedisLocking.TestSupport;

/// <summary>Represents a timer of a <see cref="ManualTime"/>, which updates the timer's schedule under its lock.</summary>
internal sealed class ManualTimer : ITimer
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    private readonly ManualTime _time;
    private readonly TimerCallback _callback;
    private readonly object? _state;

    // Like a real timer, run the callback in the context that created the timer, not in the context that advances the clock.
    private readonly ExecutionContext? _context = ExecutionContext.Capture();
    private volatile bool _disposed;

    public ManualTimer(ManualTime time, TimerCallback callback, object? state)
    {
        _time = time;
        _callback = callback;
        _state = state;
    }

    public TimeSpan Due { get; set; }

    public TimeSpan Period { get; set; }

    /// <summary>Gets or sets the sequence number. Timers with the same due time fire in the order in which they were armed.</summary>
    public long Sequence { get; set; }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        Validate(dueTime, nameof(dueTime));
        Validate(period, nameof(period));
        if (_disposed)
            return false;

        _time.Schedule(this, dueTime, period);
        return true;
    }

    public void Fire()
    {
        if (_disposed)
            return;
        if (_context is null)
            _callback(_state);
        else
            ExecutionContext.Run(_context, static timer => ((ManualTimer)timer!).Invoke(), this);
    }

    public void Dispose()
    {
        _disposed = true;
        _time.Schedule(this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private void Invoke() => _callback(_state);

    private static void Validate(TimeSpan value, string argument)
    {
        if (value != Timeout.InfiniteTimeSpan && (value < TimeSpan.Zero || value > MaxDuration))
            throw new ArgumentOutOfRangeException(argument, value, "The value must be between 0 and 49 days, or Timeout.InfiniteTimeSpan.");
    }
}
