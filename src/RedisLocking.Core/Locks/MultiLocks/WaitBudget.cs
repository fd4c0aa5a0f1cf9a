namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>Tracks the remaining time of a wait that multiple locks share.</summary>
internal readonly struct WaitBudget(TimeProvider time, TimeSpan wait)
{
    private readonly long _began = time.GetTimestamp();

    /// <summary>Gets the total wait time.</summary>
    public TimeSpan Whole => wait;

    public TimeSpan Left
    {
        get
        {
            if (wait <= TimeSpan.Zero) // The wait is zero or infinite.
                return wait;
            var left = wait - time.GetElapsedTime(_began);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }
}
