using RedisLocking.Core.Threads;

namespace RedisLocking.Leases;

/// <summary>The alarm of a hold that expires. It is started outside the gate, so the hold may end at any moment.</summary>
internal sealed class HoldAlarm(TimeProvider time)
{
    private Alarm? _alarm;
    private volatile bool _isStopped;

    public bool IsStopped => _isStopped;

    /// <summary>Calls back when the span has passed, in place of an earlier alarm.</summary>
    public void Start(long since, TimeSpan span, Action callback)
    {
        var alarm = new Alarm(time, since, span, callback);
        Interlocked.Exchange(ref _alarm, alarm)?.Dispose();
        alarm.Start();
        if (_isStopped)
            alarm.Dispose(); // The hold ended before Stop could see this alarm.
    }

    public void Stop()
    {
        _isStopped = true;
        Volatile.Read(ref _alarm)?.Dispose();
    }
}
