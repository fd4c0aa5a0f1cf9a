namespace RedisLocking.Jobs;

/// <summary>One attempt to run an occurrence of a job.</summary>
/// <param name="Occurrence">The time at which the work was due.</param>
/// <param name="Attempt">Counts from 1. A run that was cancelled by its caller is not counted, so even the first attempt can find a part of the work done.</param>
/// <param name="Lease">The lease of the job's mutex. The job releases it.</param>
public sealed record JobRun(DateTimeOffset Occurrence, int Attempt, ILockLease Lease)
{
    /// <summary>Greater than the token of every earlier run, so that a resource can refuse the late writes of an interrupted one.</summary>
    public FencingToken FencingToken => Lease.FencingToken;
}
