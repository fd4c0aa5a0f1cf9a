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
}
