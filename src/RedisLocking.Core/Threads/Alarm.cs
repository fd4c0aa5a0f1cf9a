namespace RedisLocking.Core.Threads;

/// <summary>Invokes a callback once after a delay of any length. The callback never runs early according to the injected clock.</summary>
internal sealed class Alarm : IDisposable
{
    // A timer supports at most 49 days, so a long delay is split into multiple waits. The minimum prevents a due time below the timer's
    // resolution from firing early repeatedly.
    private static readonly TimeSpan MaxDueTime = TimeSpan.FromDays(1);
    private static readonly TimeSpan MinDueTime = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _time;
    private readonly long _startTimestamp;
    private readonly TimeSpan _delay;
    private readonly Action _callback;
    private readonly ITimer _timer;

    public Alarm(TimeProvider time, long startTimestamp, TimeSpan delay, Action callback)
    {
        _time = time;
        _startTimestamp = startTimestamp;
        _delay = delay;
        _callback = callback;
        _timer = ThreadTimer.Create(time, static alarm => ((Alarm)alarm!).InvokeOrReschedule(), this);
    }

    /// <summary>Starts the timer. If the delay has already elapsed, invokes the callback synchronously instead.</summary>
    public void Start() => InvokeOrReschedule();

    public void Dispose() => _timer.Dispose();

    private void InvokeOrReschedule()
    {
        var remaining = _delay - _time.GetElapsedTime(_startTimestamp);
        if (remaining <= TimeSpan.Zero)
        {
            _callback();
            return;
        }

        var dueTicks = Math.Clamp(remaining.Ticks, MinDueTime.Ticks, MaxDueTime.Ticks);
        _timer.Change(TimeSpan.FromTicks(dueTicks), Timeout.InfiniteTimeSpan);
    }
}
