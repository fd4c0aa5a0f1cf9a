using RedisLocking.Core.Threads;

namespace RedisLocking.Leases;

/// <summary>Manages the expiration alarm of a holder. The alarm is started outside the gate, so the holder can be removed concurrently.</summary>
internal sealed class HolderAlarm(TimeProvider time)
{
    private Alarm? _alarm;
    private volatile bool _isStopped;

    public bool IsStopped => _isStopped;

    /// <summary>Invokes the callback after the time span has elapsed, replacing any previous alarm.</summary>
    public void Start(long since, TimeSpan span, Action callback)
    {
        var alarm = new Alarm(time, since, span, callback);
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
