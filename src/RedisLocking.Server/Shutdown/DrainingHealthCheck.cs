using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RedisLocking.Server.Shutdown;

/// <summary>Reports that the service isn't ready while it's shutting down, so that it receives no more requests.</summary>
internal sealed class DrainingHealthCheck(Draining draining) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(draining.IsDraining ? HealthCheckResult.Unhealthy("The service is stopping.") : HealthCheckResult.Healthy());
}
