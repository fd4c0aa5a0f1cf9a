namespace RedisLocking.Timing;

/// <summary>Measures the time since the provider was created. This clock never goes backward, so all leases and deadlines use it.</summary>
/// <remarks>
/// <para>
/// Timestamps can stop while the machine is suspended, but the TTLs in Redis keep running. If the wall clock jumps ahead of the timestamps, this
/// clock therefore jumps too. A wall clock that is set forward has the same effect, which is safe because it only makes leases expire early. A wall
/// clock that is set back has no effect.
/// </para>
/// <para>
/// The wall clock must come from the same source as the timestamps. A test <see cref="TimeProvider"/> can return the machine's timestamps together
/// with an arbitrary date. If a provider returns the machine's timestamps, this class therefore compares them with the machine's wall clock.
/// </para>
/// </remarks>
internal sealed class MonotonicClock
{
    // The minimum time between two comparisons with the wall clock, in ticks, which lets most reads skip the comparison. No suspension is missed,
    // because timestamps advance by more than this while a machine suspends and resumes.
    private const long ComparisonInterval = TimeSpan.TicksPerMillisecond;

    // The smallest difference that is treated as a jump, in ticks. It's larger than the resolution of wall clocks.
    private const long MinJump = 50 * TimeSpan.TicksPerMillisecond;

    private readonly Lock _gate = new();
    private readonly TimeProvider _wallClock;
    private readonly long _startTimestamp;
    private long _comparedAtTicks;

    // The sum of all detected jumps, which is added to the elapsed time.
    private long _suspendedTicks;

    // The wall clock minus the elapsed time at the last comparison, in ticks. It can be overestimated, but never underestimated.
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
        _startTimestamp = time.GetTimestamp();
        var after = machine.GetTimestamp();
        var usesMachineTimestamps = time.TimestampFrequency == machine.TimestampFrequency && before <= _startTimestamp && _startTimestamp <= after;
        _wallClock = usesMachineTimestamps ? machine : time;
        _wallClockOffset = _wallClock.GetUtcNow().UtcTicks;
    }

    public TimeProvider Provider { get; }

    public TimeSpan Now
    {
        get
        {
            var elapsed = ElapsedTicks;
            if (elapsed - Volatile.Read(ref _comparedAtTicks) >= ComparisonInterval)
                CompareWithWallClock();
            return TimeSpan.FromTicks(elapsed + Volatile.Read(ref _suspendedTicks));
        }
    }

    private long ElapsedTicks => Provider.GetElapsedTime(_startTimestamp).Ticks;

    private void CompareWithWallClock()
    {
        lock (_gate)
        {
            // The thread can be paused between two reads, which must not look like a jump. The elapsed time is therefore read before and after the
            // wall clock, and each calculation uses the value that makes a jump look smaller.
            var before = ElapsedTicks;
            var wall = _wallClock.GetUtcNow().UtcTicks;
            var after = ElapsedTicks;
            var jump = wall - after - _wallClockOffset;
            if (jump >= MinJump)
                Volatile.Write(ref _suspendedTicks, _suspendedTicks + jump);
            _wallClockOffset = wall - before;
            Volatile.Write(ref _comparedAtTicks, before);
        }
    }
}
