using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;

namespace RedisLocking.Jobs;

/// <summary>Reports in the log, the health check and the metrics that a job is waiting for its name.</summary>
internal sealed class JobNameConflictReporter(LockName job, WaitingJobsHealthCheck health, JobMetrics metrics, TimeProvider time, ILogger logger)
{
    /// <summary>The longest expected overlap of two versions. A blue-green deployment can keep the previous version running for an hour.</summary>
    private static readonly TimeSpan MaxDeploymentDuration = TimeSpan.FromHours(2);

    private static readonly TimeSpan MinLogInterval = TimeSpan.FromHours(1);

    private long? _waitingSince;
    private long? _errorLoggedAt;

    public void Report(JobNameConflict conflict, JobStatus status)
    {
        var isNewConflict = _waitingSince is null;
        _waitingSince ??= time.GetTimestamp();
        var mayBeDeployment = conflict.MayBeRenamedClass && time.GetElapsedTime(_waitingSince.Value) < MaxDeploymentDuration;
        if (mayBeDeployment)
        {
            health.SetWaiting(job, $"Job '{job}' is waiting until the instances that host it as {conflict.Owner.JobType} have stopped.");
            metrics.RecordLastSuccess(job, status.LastSuccess);
            if (isNewConflict)
                logger.JobWaitingForName(job, conflict.Job.Scheduler.JobType, conflict.Owner.JobType);
            return;
        }

        health.SetWaiting(job, conflict.ErrorMessage);

        // The recorded success belongs to the other job.
        metrics.RecordLastSuccess(job, DateTimeOffset.UnixEpoch);
        var isErrorDue = _errorLoggedAt is not { } loggedAt || time.GetElapsedTime(loggedAt) >= MinLogInterval;
        if (isErrorDue)
        {
            _errorLoggedAt = time.GetTimestamp();
            logger.JobNameTaken(job, conflict.ErrorMessage);
        }
    }

    public void Clear()
    {
        _waitingSince = null;
        _errorLoggedAt = null;
        health.ClearWaiting(job);
    }
}
