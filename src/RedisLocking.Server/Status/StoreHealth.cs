using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking.Scripting;

namespace RedisLocking.Server.Status;

/// <summary>
/// Checks whether the store can renew a lease. The check doesn't acquire a lock, because a Redis server that is out of memory rejects acquisitions but still
/// renews leases, so the service must remain ready for lock holders. One check runs at a time, and its result is cached for a second.
/// </summary>
internal sealed class StoreHealth(ILockProvider locks, TimeProvider time) : IHealthCheck
{
    private static readonly TimeSpan CacheDuration = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);
    private static readonly ServerScript Probe = ServerScript.LoadFrom(typeof(StoreHealth).Assembly, "Status/probe.lua");

    // Each service instance probes a random hash slot, so that the loss of one cluster shard doesn't make all instances unready.
    private readonly LockName _name = $"probe:{Guid.NewGuid():N}";
    private readonly Lock _gate = new();
    private Task<string?>? _lastCheck;
    private long _startedAt;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var fault = await FindFaultAsync().WaitAsync(cancellationToken);
        return fault is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy($"The store cannot renew a lease: {fault}");
    }

    /// <summary>Determines whether the check succeeds within a second.</summary>
    public async Task<bool> IsRespondingAsync(CancellationToken cancellationToken)
    {
        try
        {
            var fault = await FindFaultAsync().WaitAsync(ResponseTimeout, time, cancellationToken);
            return fault is null;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Returns the reason why a renewal would fail, or null if it would succeed.</summary>
    public Task<string?> FindFaultAsync()
    {
        lock (_gate)
        {
            var isRunning = _lastCheck is { IsCompleted: false };
            var isFresh = _lastCheck is not null && time.GetElapsedTime(_startedAt) < CacheDuration;
            if (isRunning || isFresh)
                return _lastCheck!;
            _startedAt = time.GetTimestamp();
            _lastCheck = Task.Run(ProbeAsync);
            return _lastCheck;
        }
    }

    // The probe uses the lock provider's connection. After a failover, that connection therefore switches to the new primary before a holder needs it.
    private async Task<string?> ProbeAsync()
    {
        if (locks is not RedisLockProvider { Scripts: var scripts })
            return null; // The in-memory store is always available.
        try
        {
            var call = scripts.CreateCall(Probe, scripts.Runner.Keys.ForLock(_name).Lock);
            await call.RunAsync([], CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return null;
        }
        catch (StoreFailure failure)
        {
            return failure.Message;
        }
    }
}
