namespace RedisLocking.Core.Locks;

/// <summary>
/// A lease of the surrounding flow or transaction, which a nested call shares. It is the same lease, except that the call cannot release it.
/// </summary>
/// <param name="owned">The lease.</param>
/// <param name="giveBack">Called once, in place of the release.</param>
internal sealed class SharedLease(ILockLease owned, Func<ValueTask>? giveBack = null) : ILockLease
{
    private readonly bool _isBorrowed = giveBack is not null;
    private Func<ValueTask>? _giveBack = giveBack;

    public LockName Name => owned.Name;

    public string LeaseId => owned.LeaseId;

    public FencingToken FencingToken => owned.FencingToken;

    public TimeSpan? Ttl => owned.Ttl;

    /// <summary>The flow may end its lease while this call still runs. A transaction keeps its lease until it is given back.</summary>
    public CancellationToken Lost => !_isBorrowed && owned is LockLease own ? own.Ended : owned.Lost;

    public IReadOnlyList<ILockLease> Parts { get; } = [owned];

    /// <summary>Shares a lease that the flow runs under, or the one that has replaced it.</summary>
    /// <inheritdoc cref="ThrowIfLess"/>
    /// <exception cref="LockLostException">The lease has ended.</exception>
    public static SharedLease Of(ILockLease held, LockAccess wanted, string caller)
    {
        var latest = held.Latest();
        ThrowIfLess(latest, wanted, caller);
        latest.ThrowIfLost();
        return new SharedLease(latest);
    }

    /// <param name="held">The lease of a single lock.</param>
    /// <param name="wanted">What the nested call asks for.</param>
    /// <param name="caller">The nested call, as the subject of a sentence.</param>
    /// <exception cref="LockHeldByFlowException">The lease gives less than the call asks for.</exception>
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
        throw new InvalidOperationException($"The lease of lock '{Name}' is shared with the surrounding flow or transaction, so this call cannot detach it.");
}
