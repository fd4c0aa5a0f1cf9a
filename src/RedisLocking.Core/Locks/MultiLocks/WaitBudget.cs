namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>The remaining part of a wait that several locks share.</summary>
internal readonly struct WaitBudget(TimeProvider time, TimeSpan wait)
{
    private readonly long _began = time.GetTimestamp();

    /// <summary>The whole wait.</summary>
    public TimeSpan Whole => wait;

    public TimeSpan Left
    {
        get
        {
            if (wait <= TimeSpan.Zero) // No wait, or an infinite one.
                return wait;
            var left = wait - time.GetElapsedTime(_began);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }
}
