namespace RedisLocking.Timing;

/// <summary>Measures the time since the provider was created. This clock never goes backward, so all leases and deadlines use it.</summary>
/// <remarks>
/// <para>
/// Timestamps can stop while the machine is suspended, but the TTLs in Redis keep running. If the wall clock jumps ahead of the timestamps, this
/// clock therefore jumps too. A wall clock that is set forward has the same effect, which is safe because it only makes leases expire early. A wall
/// clock that is set back has no effect.
/// </para>
/// <para>
/// The timestamps are compared with the wall clock of their own source. A <see cref="TimeProvider"/> that returns the machine's timestamps can report
/// any date, as test providers do, so the machine's wall clock is used instead.
/// </para>
/// </remarks>
internal sealed class MonotonicClock
{
    // Timestamps advance by more than this while a machine suspends and resumes, so most reads can skip the wall clock.
    private const long ComparisonInterval = TimeSpan.TicksPerMillisecond;

    // Larger than the resolution of wall clocks.
    private const long MinJump = 50 * TimeSpan.TicksPerMillisecond;

    private readonly Lock _gate = new();
    private readonly TimeProvider _wallClock;
    private readonly long _start;
    private long _comparedAt;
    private long _suspended;

    // The wall clock minus the elapsed time at the last comparison. It can be overestimated, but never underestimated.
    private long _wallClockOffset;

    public MonotonicClock(TimeProvider time)
        : this(time, TimeProvider.System)
    {
    }

    /// <summary>Initializes a new instance of the <see cref="MonotonicClock"/> class.</summary>
    /// <param name="time">The application's clock.</param>
    /// <param name="machine">The machine's clock.</param>
    public MonotonicClock(TimeProvider time, TimeProvider machine)
    {
        Provider = time;

        // If the provider's timestamp lies between two timestamps of the machine, both have the same source.
        var before = machine.GetTimestamp();
        _start = time.GetTimestamp();
        var after = machine.GetTimestamp();
        var usesMachineTimestamps = time.TimestampFrequency == machine.TimestampFrequency && before <= _start && _start <= after;
        _wallClock = usesMachineTimestamps ? machine : time;
        _wallClockOffset = _wallClock.GetUtcNow().UtcTicks;
    }

    public TimeProvider Provider { get; }

    public TimeSpan Now
    {
        get
        {
            var elapsed = Elapsed;
            if (elapsed - Volatile.Read(ref _comparedAt) >= ComparisonInterval)
                CompareWithWallClock();
            return TimeSpan.FromTicks(elapsed + Volatile.Read(ref _suspended));
        }
    }

    private long Elapsed => Provider.GetElapsedTime(_start).Ticks;

    private void CompareWithWallClock()
    {
        lock (_gate)
        {
            // The thread can be paused between two reads, which must not look like a jump.
            var before = Elapsed;
            var wall = _wallClock.GetUtcNow().UtcTicks;
            var after = Elapsed;
            var jump = wall - after - _wallClockOffset;
            if (jump >= MinJump)
                Volatile.Write(ref _suspended, _suspended + jump);
            _wallClockOffset = wall - before;
            Volatile.Write(ref _comparedAt, before);
        }
    }
}
