using RedisLocking.Core.Threads;

namespace RedisLocking.Leases;

/// <summary>
/// Manages the timer that signals when a lock holder expires. The timer is started outside the lock table's gate, so another thread can remove the
/// holder and call <see cref="Stop"/> at the same time.
/// </summary>
internal sealed class HolderAlarm(TimeProvider time)
{
    private Alarm? _alarm;
    private volatile bool _isStopped;

    public bool IsStopped => _isStopped;

    /// <summary>Invokes the callback when the delay has elapsed, measured from the start timestamp. Replaces any previous alarm.</summary>
    public void Start(long startTimestamp, TimeSpan delay, Action callback)
    {
        var alarm = new Alarm(time, startTimestamp, delay, callback);
        var previous = Interlocked.Exchange(ref _alarm, alarm);
        previous?.Dispose();
        alarm.Start();
        if (_isStopped)
            alarm.Dispose(); // Stop might have run before this alarm was visible to it.
    }

    public void Stop()
    {
        _isStopped = true;
        Volatile.Read(ref _alarm)?.Dispose();
    }
}
