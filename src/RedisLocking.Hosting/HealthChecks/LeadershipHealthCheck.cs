using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RedisLocking.HealthChecks;

/// <summary>Reports a healthy status only while this application instance is the leader.</summary>
internal sealed class LeadershipHealthCheck(ILeadershipStatus status) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        return Task.FromResult(status.IsLeader
            ? HealthCheckResult.Healthy($"This instance leads '{status.Election}'.")
            : new HealthCheckResult(context.Registration.FailureStatus, $"This instance does not lead '{status.Election}'.", status.LastFailure));
    }
}
