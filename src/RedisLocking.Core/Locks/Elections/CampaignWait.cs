namespace RedisLocking.Core.Locks.Elections;

/// <summary>The remaining wait of a campaign. A campaign tries again if a leadership ended before its value was proclaimed.</summary>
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
