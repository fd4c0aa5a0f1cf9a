namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>The clock of one host. It signals when the host is idle until a timer fires.</summary>
internal sealed class SleepDetectingClock(TimeProvider time) : TimeProvider
{
    private volatile TaskCompletionSource _asleep = CreateSignal();

    public override long TimestampFrequency => time.TimestampFrequency;

    public Task Asleep => _asleep.Task;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        // Only Task.Delay and Task.WaitAsync pass a task as the state. The other timers only log warnings.
        if (state is not Task)
            return time.CreateTimer(callback, state, dueTime, period);

        var timer = time.CreateTimer(
            _ =>
            {
                _asleep = CreateSignal();
                callback(state);
            },
            state: null,
            dueTime,
            period);
        _asleep.TrySetResult();
        return timer;
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
