using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Core.Locks;

/// <summary>Selects the clock for a Redis provider that the container creates.</summary>
/// <remarks>
/// A provider normally uses the registered <see cref="TimeProvider"/>. DistributedLock and RedLock.net ignore that service, so an application
/// that uses their interfaces might register a fake clock in its tests. With that clock, waits would never time out and leases wouldn't be renewed.
/// </remarks>
internal static class ProviderClock
{
    /// <summary>Makes the Redis provider with the specified service key measure durations in real time.</summary>
    public static void RequireRealTime(IServiceCollection services, object? providerKey) => services.AddSingleton(new RealTimeRequirement(providerKey));

    /// <summary>Returns the clock for the Redis provider with the specified service key, or null for the system clock.</summary>
    public static TimeProvider? Select(IServiceProvider services, object? providerKey)
    {
        var registered = services.GetService<TimeProvider>();
        if (registered is null || registered == TimeProvider.System)
            return registered;

        var requiresRealTime = services.GetServices<RealTimeRequirement>().Contains(new RealTimeRequirement(providerKey));
        return requiresRealTime ? new DateOnlyClock(registered) : registered;
    }

    private sealed record RealTimeRequirement(object? ProviderKey);

    /// <summary>Reads the date from the application's clock, because jobs depend on it. Timers and timestamps are the system's.</summary>
    private sealed class DateOnlyClock(TimeProvider application) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => application.LocalTimeZone;

        public override DateTimeOffset GetUtcNow() => application.GetUtcNow();
    }
}
