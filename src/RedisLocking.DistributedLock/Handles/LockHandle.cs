namespace RedisLocking.Handles;

/// <summary>The handle of one lease.</summary>
internal sealed class LockHandle(ILockLease lease, TimeProvider time) : SynchronizationHandle(time)
{
    protected override ILockLease Lease => lease;

    protected override CancellationToken Lost => lease.Lost;

    protected override ValueTask ReleaseAsync() => lease.DisposeAsync();
}
