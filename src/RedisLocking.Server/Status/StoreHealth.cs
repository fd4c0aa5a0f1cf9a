using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking.Scripting;

namespace RedisLocking.Server.Status;

/// <summary>
/// Checks whether the store would renew a lease. It takes no lock, because a Redis that grants none, such as a full one, must stay in
/// reach of the holders. Only one check runs at a time, and its result is used for a second.
/// </summary>
internal sealed class StoreHealth(ILockProvider locks, TimeProvider time) : IHealthCheck
{
    private static readonly TimeSpan Counts = TimeSpan.FromSeconds(1);
    private static readonly RedisScript Probe = RedisScript.LoadFrom(typeof(StoreHealth).Assembly, "Status/probe.lua");

    // Each replica has its own hash slot, so that a Cluster that lacks one shard does not take all of them away.
    private readonly LockName _name = $"probe:{Guid.NewGuid():N}";
    private readonly Lock _gate = new();
    private Task<string?>? _last;
    private long _began;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await FindFaultAsync().WaitAsync(cancellationToken) is { } fault ? HealthCheckResult.Unhealthy($"The store would not renew a lease: {fault}") : HealthCheckResult.Healthy();

    /// <summary>Whether the store answers within a second.</summary>
    public async Task<bool> IsAnsweringAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await FindFaultAsync().WaitAsync(Counts, time, cancellationToken) is null;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Why a renewal would fail. Null if it would not.</summary>
    public Task<string?> FindFaultAsync()
    {
        lock (_gate)
        {
            if (_last is { IsCompleted: false } || (_last is not null && time.GetElapsedTime(_began) < Counts))
                return _last;
            _began = time.GetTimestamp();
            return _last = Task.Run(ProbeAsync);
        }
    }

    // On the connection of the locks, so that it follows a failover before a holder needs it.
    private async Task<string?> ProbeAsync()
    {
        if (locks is not RedisLockProvider { Scripts: var scripts })
            return null;
        try
        {
            await scripts.CreateCall(Probe, scripts.Runner.Keys.Of(_name).Lock).RunAsync([], CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return null;
        }
        catch (StoreFailure failure)
        {
            return failure.Message;
        }
    }
}
