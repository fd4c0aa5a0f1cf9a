namespace RedisLocking.Jobs;

/// <summary>The progress of a job. The store forgets it 400 days after the last run.</summary>
/// <param name="Now">The store's clock when it answered.</param>
/// <param name="LastStarted">The latest occurrence that has started. Null if there is none.</param>
/// <param name="Attempts">The number of attempts for <paramref name="LastStarted"/>, including one that is running.</param>
/// <param name="LastCompleted">The latest occurrence that is complete. Null if there is none.</param>
/// <param name="LastSuccess">When <paramref name="LastCompleted"/> was completed, by the store's clock.</param>
public sealed record JobStatus(DateTimeOffset Now, DateTimeOffset? LastStarted, int Attempts, DateTimeOffset? LastCompleted, DateTimeOffset? LastSuccess)
{
    /// <summary>When <see cref="IDistributedJob.RegisterAsync"/> created the record, by the store's clock. Null if it did not.</summary>
    public DateTimeOffset? Registered { get; init; }

    /// <summary>The scheduler that made the last attempt for <see cref="LastStarted"/>. Null if that attempt named none.</summary>
    public JobScheduler? StartedBy { get; init; }

    /// <summary>The scheduler that last called <see cref="IDistributedJob.RecordSchedulerAsync"/>. Null if none has.</summary>
    public JobScheduler? Scheduler { get; init; }

    /// <summary>The time after which the occurrences of <see cref="Scheduler"/> are due.</summary>
    public DateTimeOffset? ScheduledSince { get; init; }
}
