using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking;
using RedisLocking.AspNetCore.HealthChecks;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that adds a health check for the lock provider.</summary>
public static class LockingHealthChecksBuilderExtensions
{
    private static readonly TimeSpan DefaultDegradedAbove = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Adds a health check that acquires and releases a dedicated lock with the registered <see cref="ILockProvider"/>. The result's data contains
    /// both durations, as <c>acquireMilliseconds</c> and <c>releaseMilliseconds</c>.
    /// </summary>
    /// <param name="builder">The health checks builder.</param>
    /// <param name="name">The name of the health check.</param>
    /// <param name="degradedAbove">The total duration above which the status is degraded. The default is 1 second.</param>
    /// <param name="failureStatus">The status to report if the check fails. The default is <see cref="HealthStatus.Unhealthy"/>.</param>
    /// <param name="tags">The tags that can be used to filter health checks.</param>
    /// <param name="timeout">The timeout of the check. By default, there is none, because the provider has its own timeouts.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="degradedAbove"/> is zero or negative.</exception>
    /// <remarks>The description warns if Redis can evict locks, based on <c>INFO memory</c>, which is read at most every 30 seconds.</remarks>
    public static IHealthChecksBuilder AddLocking(
        this IHealthChecksBuilder builder,
        string name = "locking",
        TimeSpan? degradedAbove = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var limit = degradedAbove ?? DefaultDegradedAbove;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero, nameof(degradedAbove));
        return builder.Add(new HealthCheckRegistration(
            name,
            services => new LockingHealthCheck(
                services.GetRequiredService<ILockProvider>(), limit, services.GetService<TimeProvider>() ?? TimeProvider.System),
            failureStatus,
            tags,
            timeout));
    }
}
