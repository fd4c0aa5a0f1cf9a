namespace RedisLocking.Core.Threads;

/// <summary>
/// Represents a one-shot timer that fires on a dedicated thread, which all timers of this type share. System timers fire on the thread
/// pool, so if all of its threads are blocked, they can be late by more than the TTL of a lease.
/// </summary>
internal sealed class ThreadTimer : ITimer
{
    private readonly TimerCallback _callback;
    private readonly object? _state;

    private ThreadTimer(TimerCallback callback, object? state)
    {
        _callback = callback;
        _state = state;
    }

    /// <summary>
    /// Gets or sets the time at which the timer fires, on the clock of <see cref="TimerThread"/>, or null if it isn't set. That class's
    /// gate guards this property.
    /// </summary>
    public TimeSpan? Due { get; set; }

    /// <summary>Gets a number that orders timers with the same due time.</summary>
    public long Id { get; } = TimerThread.GetNextTimerId();

    /// <summary>
    /// Creates a timer that isn't set yet. If <paramref name="time"/> isn't the system clock, the timer is created by that time provider.
    /// </summary>
    /// <param name="time">The clock.</param>
    /// <param name="callback">Called when the timer fires. It must be short, must not throw, and must not call user code.</param>
    /// <param name="state">The argument of <paramref name="callback"/>.</param>
    public static ITimer Create(TimeProvider time, TimerCallback callback, object? state) =>
        time == TimeProvider.System ? new ThreadTimer(callback, state) : time.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">A period was passed.</exception>
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        if (period != Timeout.InfiniteTimeSpan)
            throw new NotSupportedException("This timer fires only once.");
        TimerThread.Arm(this, dueTime);
        return true;
    }

    public void Dispose() => TimerThread.Arm(this, Timeout.InfiniteTimeSpan);

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    public void Fire() => _callback(_state);
}
