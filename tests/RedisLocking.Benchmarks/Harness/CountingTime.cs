namespace RedisLocking.Benchmarks.Harness;

/// <summary>Provides the system time and counts the timers that are created.</summary>
internal sealed class CountingTime : TimeProvider
{
    private long _created, _active, _peakActive;

    /// <summary>Gets the total number of timers created.</summary>
    public long Created => Interlocked.Read(ref _created);

    /// <summary>Gets the peak number of undisposed timers since the last call to <see cref="ResetPeak"/>.</summary>
    public long PeakActive => Interlocked.Read(ref _peakActive);

    public void ResetPeak() => Interlocked.Exchange(ref _peakActive, Interlocked.Read(ref _active));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Interlocked.Increment(ref _created);
        var active = Interlocked.Increment(ref _active);
        RaisePeakTo(active);
        return new CountedTimer(this, base.CreateTimer(callback, state, dueTime, period));
    }

    // Retries until the peak is at least the specified count, because other threads can change the peak concurrently.
    private void RaisePeakTo(long active)
    {
        for (var peak = PeakActive; active > peak; peak = PeakActive)
            Interlocked.CompareExchange(ref _peakActive, active, peak);
    }

    private sealed class CountedTimer(CountingTime time, ITimer timer) : ITimer
    {
        private int _disposed;

        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

        public void Dispose()
        {
            timer.Dispose();
            if (Interlocked.Exchange(ref _disposed, 1) == 0)
                Interlocked.Decrement(ref time._active);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
