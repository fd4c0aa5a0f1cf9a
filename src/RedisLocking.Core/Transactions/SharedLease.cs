namespace RedisLocking.Transactions;

/// <summary>
/// A lease of the surrounding flow or transaction, which a request shares. It is the same lease, except that the request cannot release it.
/// </summary>
/// <param name="owned">The lease.</param>
/// <param name="giveBack">Called once, in place of the release.</param>
internal sealed class SharedLease(ILockLease owned, Func<ValueTask>? giveBack = null) : ILockLease
{
    private Func<ValueTask>? _giveBack = giveBack;

    public LockName Name => owned.Name;

    public string LeaseId => owned.LeaseId;

    public FencingToken FencingToken => owned.FencingToken;

    public TimeSpan? Ttl => owned.Ttl;

    public CancellationToken Lost => owned.Lost;

    public IReadOnlyList<ILockLease> Parts { get; } = [owned];

    public void ThrowIfLost() => owned.ThrowIfLost();

    public async ValueTask<bool> ReleaseAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        return !owned.Lost.IsCancellationRequested;
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _giveBack, null)?.Invoke() ?? ValueTask.CompletedTask;

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw new InvalidOperationException($"The lease of lock '{Name}' is shared with the surrounding flow or transaction, so this request cannot detach it.");
}
