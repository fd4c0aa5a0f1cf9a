namespace RedisLocking.Core.Locks.Elections;

/// <summary>Tracks the remaining wait time of a campaign, which is retried if the leadership is lost before its value is proclaimed.</summary>
internal readonly struct CampaignWait(TimeSpan wait, TimeProvider time)
{
    private readonly long _startedAt = time.GetTimestamp();

    public TimeSpan Remaining
    {
        get
        {
            if (wait == Timeout.InfiniteTimeSpan)
                return wait;
            var remaining = wait - time.GetElapsedTime(_startedAt);
            return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
        }
    }
}
