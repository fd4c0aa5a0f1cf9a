namespace RedisLocking.Core.Locks;

/// <summary>
/// Wraps a lease of the surrounding async flow or transaction so that a nested call can share it. The nested call can't release the lock.
/// </summary>
/// <param name="owned">The lease to share.</param>
/// <param name="onReturn">For a transaction's lease, a delegate that is called once to return the lease to the transaction; otherwise, null.</param>
internal sealed class SharedLease(ILockLease owned, Func<ValueTask>? onReturn = null) : ILockLease
{
    private Func<ValueTask>? _onReturn = onReturn;

    /// <summary>Gets a value indicating whether a transaction owns the lease, as opposed to the surrounding async flow.</summary>
    public bool IsBorrowedFromTransaction { get; } = onReturn is not null;

    public LockName Name => owned.Name;

    public string LeaseId => owned.LeaseId;

    public FencingToken FencingToken => owned.FencingToken;

    public TimeSpan? Ttl => owned.Ttl;

    /// <summary>
    /// Gets a cancellation token that is canceled when the lease is lost. If the surrounding flow holds the lease as a <see cref="LockLease"/>, the token
    /// is also canceled when that flow releases it, which can happen while the nested call is still running. A transaction holds its lease until the nested
    /// call returns it.
    /// </summary>
    public CancellationToken Lost => !IsBorrowedFromTransaction && owned is LockLease lockLease ? lockLease.Ended : owned.Lost;

    /// <summary>Gets the shared lease as the only part, so that <c>Flatten</c> finds the provider's lease.</summary>
    public IReadOnlyList<ILockLease> Parts { get; } = [owned];

    /// <summary>Shares a lease of the surrounding async flow. If that lease has been replaced, its latest replacement is shared instead.</summary>
    /// <inheritdoc cref="ThrowIfInsufficient"/>
    /// <exception cref="LockLostException">The lease is no longer valid.</exception>
    public static SharedLease Create(ILockLease held, LockAccess requested, string caller)
    {
        var latest = held.GetLatest();
        ThrowIfInsufficient(latest, requested, caller);
        latest.ThrowIfLost();
        return new SharedLease(latest);
    }

    /// <summary>Throws if the held lease doesn't provide the access that the nested call requests.</summary>
    /// <param name="held">The lease of an individual lock.</param>
    /// <param name="requested">The access that the nested call requests.</param>
    /// <param name="caller">A description of the nested call, as the subject of a sentence.</param>
    /// <exception cref="LockHeldByFlowException">The lease doesn't provide the requested access.</exception>
    public static void ThrowIfInsufficient(ILockLease held, LockAccess requested, string caller)
    {
        var access = LockAccess.From(held.Flatten()[0]);
        if (access.GetInsufficiencyReason(requested) is { } reason)
            throw new LockHeldByFlowException(held.Name, $"{caller} cannot share that lease, because {reason}");
    }

    public void ThrowIfLost() => owned.ThrowIfLost();

    public async ValueTask<bool> ReleaseAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        return !Lost.IsCancellationRequested;
    }

    public ValueTask DisposeAsync()
    {
        var callback = Interlocked.Exchange(ref _onReturn, null);
        return callback is null ? ValueTask.CompletedTask : callback();
    }

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw new InvalidOperationException($"The lease on lock '{Name}' is shared with the surrounding flow or transaction, so this call cannot detach it.");
}
