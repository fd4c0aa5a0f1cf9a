namespace RedisLocking.Jobs;

/// <summary>Represents one attempt to run an occurrence of a job.</summary>
/// <param name="Occurrence">The time at which the work was due. For a cron job, it's in UTC, regardless of the schedule's time zone.</param>
/// <param name="Attempt">
/// The attempt number, starting at 1. A run that its caller canceled isn't counted, so part of the work might already be done even on the
/// first attempt. If an operator retries the occurrence, the number can exceed <see cref="JobOptions.MaxAttempts"/>.
/// </param>
/// <param name="Lease">The lease of the job's mutex. The job releases it.</param>
public sealed record JobRun(DateTimeOffset Occurrence, int Attempt, ILockLease Lease)
{
    /// <summary>
    /// Gets a fencing token that is greater than the tokens of all previous runs, so that a resource can reject late writes from an
    /// interrupted run.
    /// </summary>
    public FencingToken FencingToken => Lease.FencingToken;

    /// <summary>
    /// Gets a value indicating whether this is an extra run that an operator has requested. It has only one attempt. Its <see cref="Occurrence"/>
    /// is the time of the request, and has a fraction of a second, so that it differs from every scheduled occurrence.
    /// </summary>
    public bool IsRequested { get; init; }
}
