using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>Indicates that another command or schedule has used the key of a job, for this occurrence or a later one.</summary>
/// <param name="Message">A description of the two jobs, and how to fix the conflict.</param>
/// <param name="IsOtherJob">
/// Whether both the command and the schedule differ. Only one of them differs while a changed crontab line is being rolled out.
/// </param>
internal sealed record JobConflict(string Message, bool IsOtherJob)
{
    /// <summary>Returns the conflict, or null if the last attempt belongs to this job or didn't specify a scheduler.</summary>
    public static JobConflict? Find(LockName name, JobRequest job, JobStatus? status)
    {
        if (status?.StartedBy is not { } other || status.LastStarted < job.Occurrence.Due)
            return null;

        var isOtherApplication = !other.IsSameApplication(job.Scheduler);
        var isOtherSchedule = other.Schedule is { } schedule && CronSchedule.TryParseText(job.Scheduler.Schedule!)?.IsSameAs(schedule) == false;
        if (!isOtherApplication && !isOtherSchedule)
            return null;

        var advice = isOtherSchedule ? "" : " If the hosts run one job with different commands, give all of them the same --application.";
        return new JobConflict(
            $"The key '{name}' of {Describe(job.Scheduler)} is also used by {Describe(other)}. Each job needs its own --key.{advice}",
            isOtherApplication && isOtherSchedule);
    }

    private static string Describe(JobScheduler scheduler) =>
        JobSchedulers.GetDisplayName(scheduler) + (scheduler.Schedule is { } schedule ? $" at {schedule}" : "");
}
