using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Determines from a job's record whether its schedule had an occurrence that nothing started. It uses only the store's time.</summary>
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
        var schedule = ParseSchedule(status.Scheduler?.Schedule ?? job.Schedule);

        // A scheduler is allowed to skip the occurrences that were due during a run, or before its schedule applied.
        var handledUntil = new[] { status.LastStarted, status.LastSuccess, status.ScheduledSince }.Max();
        if (schedule is null || handledUntil is not { } from || from - status.Now > Occurrences.MaxAhead)
            return null;

        var isInMinHold = job.Holder is { } holder && LeaseIdText.IsReleased(holder.LeaseId);
        if (job.State == JobState.Running || isInMinHold)
            return false;

        // Only AddCronJob records its schedule in advance.
        if (status.Scheduler?.Schedule is null)
            return HasMissedExternalStart(schedule, from, status.Now);
        if (status.Now - schedule.GetNext(from) < HostedGraceTime)
            return false;

        // That record remains if the job moves to another scheduler, so the new scheduler must have missed an occurrence too.
        if (FindSuccessorSchedule(status, status.Scheduler) is not { } successor)
            return true;
        return ParseSchedule(successor) is { } other ? HasMissedExternalStart(other, from, status.Now) : null;
    }

    /// <summary>Returns the schedule of the last run if another scheduler started it after the recorded schedule took effect, or else null.</summary>
    private static string? FindSuccessorSchedule(JobStatus status, JobScheduler recorded)
    {
        if (status.StartedBy is not { } starter || status.LastStarted <= status.ScheduledSince)
            return null;

        var isSameScheduler = starter.Application == recorded.Application && starter.Environment == recorded.Environment;
        return isSameScheduler ? null : starter.Schedule;
    }

    private static CronSchedule? ParseSchedule(string? text) => text is null ? null : CronSchedule.TryParseText(text);

    // Schedulers differ in whether they start a job at a local time that is skipped or repeated.
    private static bool HasMissedExternalStart(CronSchedule schedule, DateTimeOffset from, DateTimeOffset now) =>
        schedule.GetOccurrences(from, now - ExternalGraceTime).Any(occurrence => !schedule.IsAffectedByClockChange(occurrence));
}
