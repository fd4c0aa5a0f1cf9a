namespace RedisLocking.Jobs;

/// <summary>Specifies the outcome of <see cref="ILockAdministration.RetryJobAsync"/>. Only <see cref="Accepted"/> changes the job.</summary>
public enum JobRetryOutcome
{
    /// <summary>The next attempt is allowed, and hasn't started yet.</summary>
    Accepted,

    /// <summary>The occurrence is complete.</summary>
    AlreadyCompleted,

    /// <summary>A later occurrence has started, so this one no longer runs.</summary>
    Superseded,

    /// <summary>The occurrence has never started, or the job has no record.</summary>
    NotStarted,

    /// <summary>An attempt still holds the job's mutex.</summary>
    Running,

    /// <summary>The number of attempts differs from the specified one, for example because a previous retry has already run and failed.</summary>
    AttemptsChanged,
}
