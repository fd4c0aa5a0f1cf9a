namespace RedisLocking.Jobs;

/// <summary>Specifies the state of a <see cref="RequestedRun"/>.</summary>
public enum RequestedRunState
{
    /// <summary>No instance has started the run yet.</summary>
    Requested,

    /// <summary>The run holds the job's mutex. This includes the time until the lease of a crashed process expires.</summary>
    Running,

    /// <summary>The work has returned while its lease was held.</summary>
    Succeeded,

    /// <summary>The work has thrown an exception. It isn't retried.</summary>
    Failed,

    /// <summary>A shutdown, a crash or a lost lease has interrupted the run, so any part of its work might be done. It isn't restarted.</summary>
    Interrupted,

    /// <summary>No instance started the run within an hour of the request, so it no longer runs.</summary>
    Expired,
}
