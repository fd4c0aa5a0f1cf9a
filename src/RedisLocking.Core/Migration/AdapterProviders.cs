using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Migration;

/// <summary>Prepares a lock provider for use by the DistributedLock and RedLock.net adapters, and selects their clock and TTL.</summary>
internal static class AdapterProviders
{
    /// <summary>
    /// Returns the provider's features, after notifying the provider that it replaces another lock library. A quorum provider then skips the restart
    /// hold-off if none of its Redis servers has been used for RedisLocking.
    /// </summary>
    public static ProviderFeatures PrepareForMigration(ILockProvider locks)
    {
        var features = ProviderFeatures.From(locks);
        features.ExpectUnusedServers?.Invoke();
        return features;
    }

    /// <summary>Returns the clock for an adapter. Locks in Redis use the system clock, like the old libraries. Others use the registered clock.</summary>
    public static TimeProvider? SelectClock(ILockProvider locks, IServiceProvider services) =>
        ProviderFeatures.From(locks).IsInRedis ? TimeProvider.System : services.GetService<TimeProvider>();

    /// <summary>Returns the allowed TTL that is closest to the expiry. Shortening the expiry is safe, because leases are renewed.</summary>
    public static TimeSpan ClampTtl(this ProviderFeatures features, TimeSpan expiry) =>
        TimeSpan.FromTicks(Math.Clamp(expiry.Ticks, LeaseOptions.MinTtl.Ticks, features.MaxTtl.Ticks));
}
