namespace RedisLocking.Core.Locks;

/// <summary>
/// Wraps a lease of the surrounding async flow or transaction so that a nested call can share it. The nested call can't release the lock.
/// </summary>
/// <param name="owned">The lease to share.</param>
/// <param name="giveBack">A delegate that is called once instead of releasing the lease.</param>
internal sealed class SharedLease(ILockLease owned, Func<ValueTask>? giveBack = null) : ILockLease
{
    private readonly bool _isBorrowed = giveBack is not null;
    private Func<ValueTask>? _giveBack = giveBack;

    public LockName Name => owned.Name;

    public string LeaseId => owned.LeaseId;

    public FencingToken FencingToken => owned.FencingToken;

    public TimeSpan? Ttl => owned.Ttl;

    /// <summary>
    /// Gets the loss token. The surrounding flow can release its lease while the nested call is still running, which also cancels this
    /// token. A transaction holds its lease until the nested call returns it.
    /// </summary>
    public CancellationToken Lost => !_isBorrowed && owned is LockLease own ? own.Ended : owned.Lost;

    public IReadOnlyList<ILockLease> Parts { get; } = [owned];

    /// <summary>Shares a lease that the flow runs under, or the one that has replaced it.</summary>
    /// <inheritdoc cref="ThrowIfLess"/>
    /// <exception cref="LockLostException">The lease is no longer valid.</exception>
    public static SharedLease Of(ILockLease held, LockAccess wanted, string caller)
    {
        var latest = held.Latest();
        ThrowIfLess(latest, wanted, caller);
        latest.ThrowIfLost();
        return new SharedLease(latest);
    }

    /// <param name="held">The lease of an individual lock.</param>
    /// <param name="wanted">The access that the nested call requests.</param>
    /// <param name="caller">A description of the nested call, as the subject of a sentence.</param>
    /// <exception cref="LockHeldByFlowException">The lease doesn't provide the requested access.</exception>
    public static void ThrowIfLess(ILockLease held, LockAccess wanted, string caller)
    {
        if (LockAccess.Of(held.Singles()[0]).WhyLessThan(wanted) is { } why)
            throw new LockHeldByFlowException(held.Name, $"{caller} cannot share that lease, because {why}");
    }

    public void ThrowIfLost() => owned.ThrowIfLost();

    public async ValueTask<bool> ReleaseAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        return !Lost.IsCancellationRequested;
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _giveBack, null)?.Invoke() ?? ValueTask.CompletedTask;

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw new InvalidOperationException($"The lease on lock '{Name}' is shared with the surrounding flow or transaction, so this call cannot detach it.");
}
