using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking.Core.Locks;

namespace RedisLocking.AspNetCore.HealthChecks;

/// <summary>Takes a lock that only this check uses, and releases it. A warning about the store is added to the description, and does not change the status.</summary>
internal sealed class LockingHealthCheck(ILockProvider locks, TimeSpan degradedAbove, TimeProvider time) : IHealthCheck
{
    // If two checks of this process overlap, the second waits for the first.
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        var began = time.GetTimestamp();
        try
        {
            if (await locks.Mutex(HealthCheckLock.Name).TryAcquireAsync(Wait, cancellationToken).ConfigureAwait(false) is not { } lease)
                return new HealthCheckResult(context.Registration.FailureStatus, $"A lock that only this check uses was not free within {Wait.TotalSeconds} s.");

            var acquire = time.GetElapsedTime(began);
            var isReleased = await lease.ReleaseAsync().ConfigureAwait(false);
            var took = time.GetElapsedTime(began);
            var (status, description) = isReleased ? Judge(took) : (context.Registration.FailureStatus, "A lock was lost as soon as it was taken.");
            if (await ProviderFeatures.From(locks).GetWarningAsync(cancellationToken).ConfigureAwait(false) is { } warning)
                description += $" Warning: {warning}";
            return new HealthCheckResult(status, description, data: Data(acquire, release: took - acquire));
        }
        catch (LockUnavailableException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, "The lock store is unavailable or rejected the command.", failure);
        }
    }

    private (HealthStatus Status, string Description) Judge(TimeSpan took) =>
        took <= degradedAbove
            ? (HealthStatus.Healthy, "A lock was taken and released.")
            : (HealthStatus.Degraded, $"Taking a lock and releasing it took longer than {degradedAbove.TotalMilliseconds} ms.");

    private static Dictionary<string, object> Data(TimeSpan acquire, TimeSpan release) => new(StringComparer.Ordinal)
    {
        ["acquireMilliseconds"] = acquire.TotalMilliseconds,
        ["releaseMilliseconds"] = release.TotalMilliseconds,
    };
}
