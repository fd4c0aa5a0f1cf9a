namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Identifies a lease of a job's mutex, which may be a detached one.</summary>
internal readonly record struct JobLease(LockName Name, string LeaseId, FencingToken FencingToken)
{
    public static JobLease From(ILockLease lease) => new(lease.Name, lease.LeaseId, lease.FencingToken);

    public static JobLease From(IDetachedLease lease) => new(lease.Name, lease.LeaseId, lease.FencingToken);

    public static LockLostException CreateLostBeforeRunException(LockName job) => new(job, $"The lease of job '{job}' was lost before its run started.");
}
