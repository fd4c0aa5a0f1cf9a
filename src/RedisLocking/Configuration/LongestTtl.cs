namespace RedisLocking.Configuration;

/// <summary>Checks a TTL against <see cref="RedisLockOptions.RestartHoldOff"/>, which must be at least as long.</summary>
internal static class LongestTtl
{
    /// <summary>Throws if the TTL exceeds the maximum.</summary>
    /// <param name="longest">The maximum TTL, or null if there is no limit.</param>
    /// <param name="ttl">The requested TTL.</param>
    /// <param name="of">The subject of the message: "lock" or "a handle of lock".</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="parameter">The name of the caller's parameter.</param>
    /// <exception cref="ArgumentException">The TTL is too long.</exception>
    public static void ThrowIfExceeded(TimeSpan? longest, TimeSpan ttl, string of, LockName name, string parameter)
    {
        if (ttl > longest)
        {
            throw new ArgumentException(
                $"The TTL of {of} '{name}' is {ttl}; it must be at most {nameof(RedisLockOptions.RestartHoldOff)}, {longest}: "
                + "otherwise a server that has lost its data could grant the lock while it is still held.",
                parameter);
        }
    }
}
