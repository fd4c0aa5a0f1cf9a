using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Diagnostics;

namespace RedisLocking.Jobs;

/// <summary>Logs schedule changes, and conflicts with other applications or schedules that use the same job name.</summary>
internal sealed class ClaimReporter(LockName job, JobScheduler own, TimeProvider time, ILogger logger)
{
    /// <summary>The minimum interval between warnings about a conflict. A conflict is detected in each round, which can be every second.</summary>
    private static readonly TimeSpan Repetition = TimeSpan.FromHours(1);

    private long? _applicationReported;
    private long? _scheduleReported;

    public void Report(ClaimStep step)
    {
        if (step.FormerSchedule is { } former)
            logger.JobIsRescheduled(job, former, own.Schedule);
        if (step.Dropped is { } dropped)
            logger.JobDrops(job, dropped);
        if (step.Doubtful is { } doubtful)
            logger.JobMayRunExtra(job, doubtful);
        if (step.OtherApplication is { } application && TakeTurn(ref _applicationReported))
            logger.JobHasTwoApplications(job, JobSchedulers.GetDisplayName(own), JobSchedulers.GetDisplayName(application));
        if (step.OtherSchedule is { } schedule && TakeTurn(ref _scheduleReported))
            logger.JobHasTwoSchedules(job, own.Schedule, schedule);
    }

    private bool TakeTurn(ref long? reported)
    {
        if (reported is { } last && time.GetElapsedTime(last) < Repetition)
            return false;
        reported = time.GetTimestamp();
        return true;
    }
}
