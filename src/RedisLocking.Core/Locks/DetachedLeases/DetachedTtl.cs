namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>Validates the TTL that a caller specifies when it detaches a lease.</summary>
internal static class DetachedTtl
{
    /// <exception cref="ArgumentOutOfRangeException">The TTL is below 100 ms or above 24 h.</exception>
    public static void ThrowIfOutOfRange(TimeSpan? ttl)
    {
        if (ttl is { } given && (given < LeaseOptions.MinTtl || given > LeaseOptions.MaxTtl))
            throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "A detached lease's TTL must be between 100 ms and 24 h.");
    }

    /// <exception cref="ArgumentOutOfRangeException">A different TTL was specified for a lease that must retain the TTL of its handle.</exception>
    public static void ThrowIfDifferent(TimeSpan? ttl, TimeSpan handleTtl)
    {
        if (ttl is { } given && given != handleTtl)
        {
            throw new ArgumentOutOfRangeException(
                nameof(ttl), ttl, $"The lease came from a handle and keeps its TTL of {handleTtl}. Do not specify a different TTL.");
        }
    }
}
