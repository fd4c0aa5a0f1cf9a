namespace RedisLocking.Handles;

/// <summary>Represents a single lease as a DistributedLock handle.</summary>
internal sealed class LockHandle(ILockLease lease, TimeProvider time) : SynchronizationHandle(time)
{
    protected override ILockLease Lease => lease;

    protected override CancellationToken Lost => lease.Lost;

    protected override ValueTask ReleaseAsync() => lease.DisposeAsync();
}
