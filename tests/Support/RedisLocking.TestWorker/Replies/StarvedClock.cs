using System.Collections.Concurrent;
using RedisLocking.TestSupport;

namespace RedisLocking.TestWorker.Replies;

/// <summary>
/// A manual clock for a process whose thread pool is blocked. With the system clock, the library's own timers fire on a dedicated thread, so they fire
/// on time here too. All other timers, such as those of <c>Task.WaitAsync</c>, need the thread pool, so they wait for <see cref="FireDelayedTimers"/>.
/// </summary>
internal sealed class StarvedClock : TimeProvider
{
    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<Action> _delayedCallbacks = new();

    public override long TimestampFrequency => _time.TimestampFrequency;

    public override long GetTimestamp() => _time.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => _time.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        // ThreadTimer.Create creates a timer that isn't set yet. A timer that is due immediately already fires on the thread pool.
        if (dueTime == Timeout.InfiniteTimeSpan || dueTime == TimeSpan.Zero)
            return _time.CreateTimer(callback, state, dueTime, period);
        return _time.CreateTimer(_ => _delayedCallbacks.Enqueue(() => callback(state)), state: null, dueTime, period);
    }

    public void Advance(TimeSpan by) => _time.Advance(by);

    public void FireDelayedTimers()
    {
        while (_delayedCallbacks.TryDequeue(out var callback))
            callback();
    }
}
