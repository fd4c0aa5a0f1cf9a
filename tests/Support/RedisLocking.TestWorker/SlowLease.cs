namespace RedisLocking.TestWorker;

/// <summary>Wraps a lease to simulate a holder that is delayed immediately after it checks the lease.</summary>
internal sealed class SlowLease(ILockLease lease, Action afterLeaseCheck) : ILockLease
{
    public LockName Name => lease.Name;

    public string LeaseId => lease.LeaseId;

    public FencingToken FencingToken => lease.FencingToken;

    public CancellationToken Lost => lease.Lost;

    public void ThrowIfLost()
    {
        lease.ThrowIfLost();
        afterLeaseCheck();
    }

    public ValueTask<bool> ReleaseAsync() => lease.ReleaseAsync();

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => lease.DetachAsync(ttl, cancellationToken);

    public ValueTask DisposeAsync() => lease.DisposeAsync();
}
