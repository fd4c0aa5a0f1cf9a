namespace RedisLocking.Jobs;

/// <summary>Specifies the outcome of <see cref="ILockAdministration.RequestJobRunAsync"/>. Only <see cref="Accepted"/> changes the job.</summary>
public enum JobRunRequestOutcome
{
    /// <summary>The run is requested. All requests before its start share one run.</summary>
    Accepted,

    /// <summary>The job has no record.</summary>
    UnknownJob,

    /// <summary>The job isn't hosted with <c>AddCronJob</c>, so nothing would start the run.</summary>
    OtherScheduler,

    /// <summary>The previous requested run is still running.</summary>
    Running,

    /// <summary>The number of requested runs differs from the specified one, for example because the run of a duplicate request has started.</summary>
    CountChanged,
}
