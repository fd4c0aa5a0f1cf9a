using RedisLocking.OldLibraries.Together;

namespace RedisLocking.OldLibraries;

/// <summary>Fits the calls of the old libraries to a provider with a hold-off.</summary>
internal static class RedisProviders
{
    /// <summary>Tells the provider that it replaces an old library, and returns it. Null if it is not in Redis.</summary>
    public static IRedisProvider? Adopt(ILockProvider locks)
    {
        var redis = locks is TogetherProvider together ? together.Redis : locks as IRedisProvider;
        redis?.ExpectUnusedServers();
        return redis;
    }

    /// <summary>The allowed TTL that is nearest to an expiry. A shorter one ends no lease, because leases are renewed.</summary>
    public static TimeSpan NearestTtl(this IRedisProvider? redis, TimeSpan expiry) =>
        TimeSpan.FromTicks(Math.Clamp(expiry.Ticks, LeaseOptions.MinTtl.Ticks, (redis?.LongestTtl ?? LeaseOptions.MaxTtl).Ticks));
}
