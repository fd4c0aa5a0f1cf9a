using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Represents the reservation of a job's name by a different job, whose occurrences this job would take.</summary>
/// <param name="Job">The job that can't run.</param>
/// <param name="Owner">The scheduler that has reserved the name.</param>
internal sealed record JobNameConflict(CronJob Job, JobScheduler Owner)
{
    /// <summary>
    /// Gets a value indicating whether only the class differs, as it does after a rename. The record can't distinguish a rename from an unrelated
    /// application that has the same name, such as "Api".
    /// </summary>
    public bool MayBeRenamedClass => Owner.IsSameApplication(Job.Scheduler);

    /// <summary>Gets the message for a conflict that requires a change of the configuration or the deployment.</summary>
    public string ErrorMessage =>
        $"Job '{Job.Name}' of {JobSchedulers.GetDisplayName(Job.Scheduler)} cannot run, because {JobSchedulers.GetDisplayName(Owner)} "
        + $"hosts a job with that name ({Owner.JobType}), and they would take each other's occurrences. {GetRemedy()}";

    private string GetRemedy()
    {
        if (MayBeRenamedClass)
        {
            return "If the class was renamed, stop the instances that still have the other class. "
                + "If two unrelated applications have the same name, set JobSchedulerOptions.NamePrefix in one of them.";
        }

        var setApplication = $"set JobSchedulerOptions.Application to '{Owner.Application}'";
        if (Owner.IsSameEnvironment(Job.Scheduler))
            return $"If the application was renamed, or both share the job, {setApplication}. If the jobs are different, set JobSchedulerOptions.NamePrefix.";

        return "To separate the environments, which also share locks, elections and stored responses, give each a different KeyPrefix. "
            + $"If they are meant to share the job, {setApplication}.";
    }
}
