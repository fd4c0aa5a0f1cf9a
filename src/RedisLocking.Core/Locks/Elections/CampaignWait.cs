namespace RedisLocking.Core.Locks.Elections;

/// <summary>Tracks the remaining wait time of a campaign, which is retried if the leadership is lost before its value is proclaimed.</summary>
internal readonly struct CampaignWait(TimeSpan wait, TimeProvider time)
{
    private readonly long _began = time.GetTimestamp();

    public TimeSpan Left
    {
        get
        {
            if (wait == Timeout.InfiniteTimeSpan)
                return wait;
            var left = wait - time.GetElapsedTime(_began);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }
}
