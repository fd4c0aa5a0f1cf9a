namespace RedisLocking.Core.Locks;

/// <summary>Tracks the remaining time of a wait that multiple locks or attempts share.</summary>
internal readonly struct WaitBudget(TimeProvider time, TimeSpan wait)
{
    private readonly long _startedAt = time.GetTimestamp();

    /// <summary>Gets the total wait time.</summary>
    public TimeSpan Total => wait;

    public TimeSpan Remaining
    {
        get
        {
            if (wait <= TimeSpan.Zero) // The wait is zero or infinite.
                return wait;
            var remaining = wait - time.GetElapsedTime(_startedAt);
            return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
        }
    }
}
