namespace RedisLocking.Simulation.Tests.World;

/// <summary>Simulates the clock of a process. Its timers are events of that process, so a pause delays them.</summary>
internal sealed class ProcessTime(Run run, Process process) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => run.Now.Ticks;

    public override DateTimeOffset GetUtcNow() => Timeline.StartTime + run.Now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new OneShotTimer(process, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class OneShotTimer(Process process, Action fire) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _version++;
            var scheduledVersion = _version;
            if (dueTime != Timeout.InfiniteTimeSpan)
                process.Schedule(dueTime, () => FireUnlessChanged(scheduledVersion));
            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void FireUnlessChanged(int scheduledVersion)
        {
            if (scheduledVersion == _version)
                fire();
        }
    }
}
