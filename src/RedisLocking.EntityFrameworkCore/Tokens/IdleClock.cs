namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Estimates how long a transaction has been idle, from the times at which its EF Core commands have started.</summary>
internal sealed class IdleClock(TimeProvider time)
{
    private long _latestCommand = time.GetTimestamp();
    private TimeSpan _beforeLatestCommand;

    /// <summary>Gets the time before or after the latest command, whichever is longer, because a failure can come from that command.</summary>
    public TimeSpan IdleTime => TimeSpan.FromTicks(Math.Max(_beforeLatestCommand.Ticks, time.GetElapsedTime(_latestCommand).Ticks));

    public void OnCommandStarting()
    {
        _beforeLatestCommand = time.GetElapsedTime(_latestCommand);
        _latestCommand = time.GetTimestamp();
    }
}
