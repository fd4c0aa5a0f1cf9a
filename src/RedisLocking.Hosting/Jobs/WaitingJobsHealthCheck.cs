using System.Collections.Concurrent;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RedisLocking.Jobs;

/// <summary>Reports the cron jobs that this instance doesn't run, because different jobs have reserved their names.</summary>
internal sealed class WaitingJobsHealthCheck : IHealthCheck
{
    public const string Name = "redislocking-jobs";

    private readonly ConcurrentDictionary<LockName, string> _reasons = new();

    public void SetWaiting(LockName job, string reason) => _reasons[job] = reason;

    public void ClearWaiting(LockName job) => _reasons.TryRemove(job, out _);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        // An unhealthy status would stall a rolling deployment, which stops the old instances only after the new ones are ready.
        var reasons = _reasons.Values;
        return Task.FromResult(reasons.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(' ', reasons)));
    }
}
