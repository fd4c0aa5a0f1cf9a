namespace RedisLocking.Core.Threads;

/// <summary>
/// A timer that fires once, on a thread that all timers of this type share. The system's timers fire on the thread pool.
/// If all of its threads are blocked, they are late, possibly by more than the TTL of a lease.
/// </summary>
internal sealed class ThreadTimer : ITimer
{
    private readonly TimerCallback _ring;
    private readonly object? _state;

    private ThreadTimer(TimerCallback ring, object? state) => (_ring, _state) = (ring, state);

    /// <summary>When the timer fires, on the clock of <see cref="TimerThread"/>. Null if it is not set. Guarded by that thread's gate.</summary>
    public TimeSpan? Due { get; set; }

    /// <summary>Distinguishes timers that are due at the same time.</summary>
    public long Number { get; } = TimerThread.NextNumber();

    /// <summary>Creates a timer that is not set yet. If the clock is not the system's, it creates the timer.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="ring">Called when the timer fires. It must be short, must not throw, and must not call user code.</param>
    /// <param name="state">The argument of <paramref name="ring"/>.</param>
    public static ITimer Create(TimeProvider time, TimerCallback ring, object? state) =>
        time == TimeProvider.System ? new ThreadTimer(ring, state) : time.CreateTimer(ring, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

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

    public void Ring() => _ring(_state);
}
