namespace RedisLocking.Jobs;

/// <summary>Describes a job for administration purposes.</summary>
/// <param name="Name">The name of the job, and of its mutex.</param>
/// <param name="State">The state of the occurrence in <see cref="JobStatus.LastStarted"/>.</param>
/// <param name="Status">The progress of the job.</param>
/// <param name="Holder">The holder of the job's mutex, or null if it's free. This can also be a caller that pauses the job.</param>
public sealed record JobInfo(LockName Name, JobState State, JobStatus Status, LockHolder? Holder)
{
    /// <summary>Gets the cron expression and its time zone, or null if no scheduler has recorded them.</summary>
    public string? Schedule => Status.Scheduler?.Schedule ?? Status.StartedBy?.Schedule;
}
