namespace RedisLocking.Jobs;

/// <summary>Specifies the state of the latest occurrence of a job that has started.</summary>
public enum JobState
{
    /// <summary>
    /// The occurrence is neither complete nor running, and might have attempts left. A record that was stored before version 0.8.0 has no attempt limit.
    /// </summary>
    Unknown,

    /// <summary>The job is registered, but no occurrence has started.</summary>
    NotStarted,

    /// <summary>An attempt holds the job's mutex. This includes a cron job's retry delay, and the time until the lease of a crashed process expires.</summary>
    Running,

    /// <summary>The occurrence is complete.</summary>
    Succeeded,

    /// <summary>The last attempt failed or was interrupted, and the job's scheduler is allowed to start another.</summary>
    Retrying,

    /// <summary>All attempts have failed or were interrupted. To allow another, call <see cref="ILockAdministration.RetryJobAsync"/>.</summary>
    Abandoned,
}
