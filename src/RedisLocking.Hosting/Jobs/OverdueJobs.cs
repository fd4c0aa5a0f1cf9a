using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Determines whether a job's record lacks the start or the retry of an occurrence. It uses only the store's time.</summary>
internal static class OverdueJobs
{
    /// <summary>The grace time for a job that <c>AddCronJob</c> hosts. It allows for a restart of all instances.</summary>
    private static readonly TimeSpan HostedGraceTime = TimeSpan.FromMinutes(5);

    /// <summary>The grace time for other schedulers. <c>redislock run --cron</c> can start 20 minutes late, by the clock of its host.</summary>
    private static readonly TimeSpan ExternalGraceTime = TimeSpan.FromMinutes(25);

    /// <summary>Returns whether the job is overdue, or null if its schedule is unknown or its record is ahead of the store's clock.</summary>
    public static bool? IsOverdue(JobInfo job)
    {
        var status = job.Status;
        var schedule = ParseSchedule(job.Schedule);

        // A scheduler is allowed to skip the occurrences that were due during a run, or before its schedule applied.
        // Nothing is known about the occurrences before the record was created, because the store might have lost a previous record.
        var handledUntil = new[] { status.LastStarted ?? status.Registered, status.LastSuccess, status.ScheduledSince }.Max();
        if (schedule is null || handledUntil is not { } from || from - status.Now > Occurrences.MaxAhead)
            return null;

        var isInMinHold = job.Holder is { } holder && LeaseIdText.IsReleased(holder.LeaseId);
        var isRunning = job.State == JobState.Running || status.LastRequestedRun?.State == RequestedRunState.Running;
        if (isRunning || isInMinHold)
            return false;

        // Only AddCronJob records its schedule in advance.
        if (status.Scheduler?.Schedule is null)
            return HasMissedExternalRetry(job, schedule, from) || HasMissedExternalStart(schedule, from, status.Now);

        var hasMissedHostedStart = status.Now - schedule.GetNext(from) >= HostedGraceTime;
        if (JobSchedulers.FindSuccessorSchedule(status, status.Scheduler) is not { } successorText)
            return hasMissedHostedStart;
        if (ParseSchedule(successorText) is not { } successor)
            return hasMissedHostedStart ? null : false;

        // The record doesn't show whether the job has moved back to AddCronJob, so both schedulers must have missed an occurrence.
        var hasMissedBothStarts = hasMissedHostedStart && HasMissedExternalStart(successor, from, status.Now);
        return hasMissedBothStarts || HasMissedExternalRetry(job, successor, from);
    }

    /// <summary>Determines whether a failed job has waited too long for another attempt. A crontab makes only one attempt on each host.</summary>
    private static bool HasMissedExternalRetry(JobInfo job, CronSchedule schedule, DateTimeOffset from)
    {
        if (job.State != JobState.Retrying)
            return false;
        if (job.Status.Now - from >= ExternalGraceTime)
            return true;

        // The latest failure of a frequent job is always recent, so also check the previous occurrences since its last success.
        return job.Status.LastSuccess is { } lastSuccess && HasMissedExternalStart(schedule, lastSuccess, job.Status.Now);
    }

    private static CronSchedule? ParseSchedule(string? text) => text is null ? null : CronSchedule.TryParseText(text);

    // Schedulers differ in whether they start a job at a local time that is skipped or repeated.
    private static bool HasMissedExternalStart(CronSchedule schedule, DateTimeOffset from, DateTimeOffset now) =>
        schedule.GetOccurrences(from, now - ExternalGraceTime).Any(occurrence => !schedule.IsAffectedByClockChange(occurrence));
}
