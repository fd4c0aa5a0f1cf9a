namespace RedisLocking.Timing;

/// <summary>The time since the provider was created. It never goes back, so all leases and deadlines use it.</summary>
/// <remarks>
/// <para>
/// Timestamps may stand still while the machine is suspended, but the TTLs in Redis run on. If the wall clock jumps ahead of the
/// timestamps, this clock therefore jumps too. A wall clock that is set forward looks the same, and ending a lease early is the safe
/// mistake. A wall clock that is set back changes nothing.
/// </para>
/// <para>
/// The timestamps are compared with the wall clock of their own source. A provider that has the machine's timestamps may show any date,
/// as that of a test does, so the machine's wall clock is read in its place.
/// </para>
/// </remarks>
internal sealed class MonotonicClock
{
    // Timestamps run for longer than this while a machine falls asleep and wakes. Most readings therefore need no wall clock.
    private const long CompareEvery = TimeSpan.TicksPerMillisecond;

    // Above the resolution of wall clocks.
    private const long LeastJump = 50 * TimeSpan.TicksPerMillisecond;

    private readonly Lock _gate = new();
    private readonly TimeProvider _wall;
    private readonly long _start;
    private long _comparedAt;
    private long _suspended;

    // The wall clock less the elapsed time, at the last comparison. It is never too small.
    private long _lead;

    public MonotonicClock(TimeProvider time)
        : this(time, TimeProvider.System)
    {
    }

    /// <param name="time">The application's clock.</param>
    /// <param name="machine">The machine's clock.</param>
    public MonotonicClock(TimeProvider time, TimeProvider machine)
    {
        Provider = time;
        (var before, _start, var after) = (machine.GetTimestamp(), time.GetTimestamp(), machine.GetTimestamp());
        var hasTimestampsOfMachine = time.TimestampFrequency == machine.TimestampFrequency && before <= _start && _start <= after;
        _wall = hasTimestampsOfMachine ? machine : time;
        _lead = _wall.GetUtcNow().UtcTicks;
    }

    public TimeProvider Provider { get; }

    public TimeSpan Now
    {
        get
        {
            var elapsed = Elapsed;
            if (elapsed - Volatile.Read(ref _comparedAt) >= CompareEvery)
                CompareWithWallClock();
            return TimeSpan.FromTicks(elapsed + Volatile.Read(ref _suspended));
        }
    }

    private long Elapsed => Provider.GetElapsedTime(_start).Ticks;

    private void CompareWithWallClock()
    {
        lock (_gate)
        {
            // The thread may be paused between two readings, which must not look like a jump.
            var (before, wall, after) = (Elapsed, _wall.GetUtcNow().UtcTicks, Elapsed);
            if (wall - after - _lead is var jump and >= LeastJump)
                Volatile.Write(ref _suspended, _suspended + jump);
            _lead = wall - before;
            Volatile.Write(ref _comparedAt, before);
        }
    }
}
