using RedisLocking.Cli.Output;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>Indicates that a different command or schedule has used the same <c>--key</c> as this job, for the current occurrence or a later one.</summary>
/// <param name="Message">A description of the two jobs, and how to fix the conflict.</param>
/// <param name="IsOtherJob">
/// Whether both the command and the schedule differ, which indicates an unrelated job. If only one of them differs, a changed crontab line might not
/// have reached all hosts yet.
/// </param>
internal sealed record JobConflict(string Message, bool IsOtherJob)
{
    /// <summary>
    /// Returns the conflict, or null if there's no last attempt, or if it belongs to this job, didn't specify a scheduler, or was for an earlier occurrence.
    /// </summary>
    public static JobConflict? Find(LockName name, JobRequest job, JobStatus? status)
    {
        if (status?.StartedBy is not { } other || status.LastStarted < job.Occurrence.Due)
            return null;

        // The application name identifies the command, unless the user sets it with --application.
        var isOtherApplication = !other.IsSameApplication(job.Scheduler);
        var isOtherSchedule = HasDifferentSchedule(job.Scheduler, other);
        if (!isOtherApplication && !isOtherSchedule)
            return null;

        var advice = isOtherSchedule ? "" : " If the hosts run one job with different commands, give all of them the same --application.";
        return new JobConflict(
            $"The key '{name}' of {Describe(job.Scheduler)} is also used by {Describe(other)}. Each job needs its own --key.{advice}",
            isOtherApplication && isOtherSchedule);
    }

    /// <summary>Determines whether the schedules differ. Returns false if the other scheduler has none, or if this job's schedule can't be parsed.</summary>
    private static bool HasDifferentSchedule(JobScheduler scheduler, JobScheduler other)
    {
        if (other.Schedule is not { } otherSchedule)
            return false;

        var schedule = CronSchedule.TryParseText(scheduler.Schedule!);
        return schedule?.IsSameAs(otherSchedule) == false;
    }

    private static string Describe(JobScheduler scheduler)
    {
        var name = JobSchedulers.GetDisplayName(scheduler);
        return TerminalText.Escape(scheduler.Schedule is null ? name : $"{name} at {scheduler.Schedule}");
    }
}
