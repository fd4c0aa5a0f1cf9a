namespace RedisLocking.Jobs;

/// <summary>
/// Specifies the outcome of <see cref="IDistributedJob.RunOnceAsync"/>. The call ran the work only if the outcome is
/// <see cref="Completed"/>.
/// </summary>
public enum JobOutcome
{
    /// <summary>This call ran the work, and the completion is recorded.</summary>
    Completed,

    /// <summary>Another call has completed the occurrence.</summary>
    AlreadyCompleted,

    /// <summary>A later occurrence has started, so this one no longer runs. It may have been completed before.</summary>
    Superseded,

    /// <summary>All attempts for the occurrence have failed or were interrupted.</summary>
    GivenUp,

    /// <summary>Another caller held the job's mutex until <see cref="JobOptions.Wait"/> elapsed.</summary>
    Busy,
}
