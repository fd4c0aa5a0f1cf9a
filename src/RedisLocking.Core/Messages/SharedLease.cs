namespace RedisLocking.Messages;

/// <summary>
/// A lease of the surrounding flow, which a request shares. It is the same lease, except that the request cannot release it.
/// </summary>
internal sealed class SharedLease(ILockLease owned) : ILockLease
{
    public LockName Name => owned.Name;

    public string LeaseId => owned.LeaseId;

    public FencingToken FencingToken => owned.FencingToken;

    public TimeSpan? Ttl => owned.Ttl;

    public CancellationToken Lost => owned.Lost;

    public IReadOnlyList<ILockLease> Parts { get; } = [owned];

    public void ThrowIfLost() => owned.ThrowIfLost();

    public ValueTask<bool> ReleaseAsync() => new(!owned.Lost.IsCancellationRequested);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw new InvalidOperationException($"The lease of lock '{Name}' is shared with the surrounding flow. It can only be detached where it was acquired.");
}
