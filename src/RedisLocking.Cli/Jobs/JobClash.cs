using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>Indicates that another command or schedule has used the key of a job, for this occurrence or a later one.</summary>
/// <param name="Sentence">A description of the two jobs, and how to fix the conflict.</param>
/// <param name="IsOtherJob">
/// Whether both the command and the schedule differ. Only one of them differs while a changed crontab line is being rolled out.
/// </param>
internal sealed record JobClash(string Sentence, bool IsOtherJob)
{
    /// <summary>Returns the conflict, or null if the last attempt belongs to this job or didn't specify a scheduler.</summary>
    public static JobClash? Find(LockName name, JobRequest job, JobStatus? status)
    {
        if (status?.StartedBy is not { } other || status.LastStarted < job.Occurrence.Due)
            return null;

        var isOtherWork = !other.IsSameApplication(job.Scheduler);
        var isOtherSchedule = other.Schedule is { } schedule && CronSchedule.TryRead(job.Scheduler.Schedule!)?.IsSameAs(schedule) == false;
        if (!isOtherWork && !isOtherSchedule)
            return null;

        var remedy = isOtherSchedule ? "" : " If the hosts run one job with different commands, give all of them the same --application.";
        return new JobClash(
            $"The key '{name}' of {Describe(job.Scheduler)} is also used by {Describe(other)}. Each job needs its own --key.{remedy}",
            isOtherWork && isOtherSchedule);
    }

    private static string Describe(JobScheduler scheduler) => JobSchedulers.NameOf(scheduler) + (scheduler.Schedule is { } schedule ? $" at {schedule}" : "");
}
