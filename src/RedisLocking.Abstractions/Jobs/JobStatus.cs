namespace RedisLocking.Jobs;

/// <summary>Represents the progress of a job. The store deletes it 400 days after the last run.</summary>
/// <param name="Now">The store's time when it read the status.</param>
/// <param name="LastStarted">The latest occurrence that has started, or null if there is none.</param>
/// <param name="Attempts">The number of attempts for <paramref name="LastStarted"/>, including one that is running.</param>
/// <param name="LastCompleted">The latest occurrence that is complete, or null if there is none.</param>
/// <param name="LastSuccess">The time when <paramref name="LastCompleted"/> was completed, according to the store's clock.</param>
public sealed record JobStatus(DateTimeOffset Now, DateTimeOffset? LastStarted, int Attempts, DateTimeOffset? LastCompleted, DateTimeOffset? LastSuccess)
{
    /// <summary>
    /// Gets the time when <see cref="IDistributedJob.RegisterAsync"/> created the record, according to the store's clock, or null if that
    /// method didn't create it.
    /// </summary>
    public DateTimeOffset? Registered { get; init; }

    /// <summary>Gets the scheduler that made the last attempt for <see cref="LastStarted"/>, or null if that attempt didn't specify one.</summary>
    public JobScheduler? StartedBy { get; init; }

    /// <summary>Gets the scheduler that last called <see cref="IDistributedJob.RecordSchedulerAsync"/>, or null if none has.</summary>
    public JobScheduler? Scheduler { get; init; }

    /// <summary>Gets the time after which the occurrences of <see cref="Scheduler"/> are due.</summary>
    public DateTimeOffset? ScheduledSince { get; init; }

    /// <summary>
    /// Gets a value indicating whether <see cref="ILockAdministration.RetryJobAsync"/> has allowed an attempt for <see cref="LastStarted"/> that
    /// hasn't started yet.
    /// </summary>
    public bool IsRetryRequested { get; init; }

    /// <summary>Gets the latest run that <see cref="ILockAdministration.RequestJobRunAsync"/> has requested, or null if there is none.</summary>
    public RequestedRun? LastRequestedRun { get; init; }

    /// <summary>Gets the number of requested runs that have started.</summary>
    public int RequestedRunCount { get; init; }
}
