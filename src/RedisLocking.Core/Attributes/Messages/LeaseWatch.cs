using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Attributes.Messages;

/// <summary>Watches the lease of a running handler, and applies the policy if it is lost.</summary>
internal sealed class LeaseWatch : IDisposable
{
    private readonly ILockLease _lease;
    private readonly WhenLost _whenLost;
    private readonly CancellationToken _caller;
    private readonly CancellationTokenSource _stop;

    /// <param name="lease">The lease.</param>
    /// <param name="whenLost">The setting of the policy.</param>
    /// <param name="caller">The token of the sender.</param>
    public LeaseWatch(ILockLease lease, WhenLost whenLost, CancellationToken caller)
    {
        _lease = lease;
        _whenLost = whenLost;
        _caller = caller;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(lease.LostWithReplacements(), caller);
    }

    /// <summary>The token for the handler. It is cancelled with the sender's token, and when the lease is lost.</summary>
    public CancellationToken Token => _stop.Token;

    /// <summary>Whether a handler stopped because the lease was lost, and not because its caller cancelled it.</summary>
    public bool StoppedByLoss => _lease.LostWithReplacements().IsCancellationRequested && !_caller.IsCancellationRequested;

    public LockLostException ToException(OperationCanceledException stopped) =>
        new(_lease.Name, $"The lease of lock '{_lease.Name}' was lost while its request was handled, and the handler stopped.", stopped);

    /// <summary>Throws if the lease was lost and the policy is to abort, even if the handler did not notice the loss.</summary>
    public void ThrowIfToAbort()
    {
        if (_whenLost == WhenLost.Abort && _lease.LostWithReplacements().IsCancellationRequested)
            throw Lost();
    }

    /// <summary>If the policy is to abort, releases the lease, and throws if it was lost before that.</summary>
    /// <param name="toRelease">The lease, or the one that stands for it if a transaction keeps the lock.</param>
    public async ValueTask EnsureKeptAsync(ILockLease toRelease)
    {
        if (_whenLost != WhenLost.Abort)
            return;

        ThrowIfToAbort();
        try
        {
            if (await toRelease.ReleaseAsync().ConfigureAwait(false))
                return;
        }
        catch (LockUnavailableException)
        {
            // The handler ended within its lease. The provider frees the lock as soon as the store answers.
            return;
        }

        throw Lost();
    }

    public void Dispose() => _stop.Dispose();

    private LockLostException Lost() => new(_lease.Name, $"The lease of lock '{_lease.Name}' was lost while its request was handled.");
}
