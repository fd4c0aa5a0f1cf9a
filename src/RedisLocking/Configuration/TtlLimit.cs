namespace RedisLocking.Configuration;

/// <summary>Checks a TTL against <see cref="RedisLockOptions.RestartHoldOff"/>, which must be at least as long.</summary>
internal static class TtlLimit
{
    /// <summary>Throws if the TTL exceeds the maximum.</summary>
    /// <param name="maxTtl">The maximum TTL, or null if there is no limit.</param>
    /// <param name="ttl">The requested TTL.</param>
    /// <param name="subject">The subject of the message: "lock" or "a handle of lock".</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="parameter">The name of the caller's parameter.</param>
    /// <exception cref="ArgumentException">The TTL is too long.</exception>
    public static void ThrowIfExceeded(TimeSpan? maxTtl, TimeSpan ttl, string subject, LockName name, string parameter)
    {
        if (ttl > maxTtl)
        {
            throw new ArgumentException(
                $"The TTL of {subject} '{name}' is {ttl}; it must be at most {nameof(RedisLockOptions.RestartHoldOff)}, {maxTtl}: "
                + "otherwise a server that has lost its data could grant the lock while it is still held.",
                parameter);
        }
    }
}
