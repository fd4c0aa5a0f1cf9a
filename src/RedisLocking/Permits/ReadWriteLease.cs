using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Leases;

namespace RedisLocking.Permits;

/// <summary>The lease of a reader or a writer.</summary>
internal sealed class ReadWriteLease(LockMode mode, ReadWriteLocks locks, Hold hold, FencingToken token, int pass) : RedisLease(hold, token, pass), IReadWriteLease
{
    public LockMode Mode => mode;

    public ValueTask<ILockLease?> TryUpgradeAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        UpgradeGuard.CheckUpgrade(this, wait);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<ILockLease?>(cancellationToken) : FlowEntry.Add().CompleteAsync(UpgradeAsync(wait, cancellationToken));
    }

    public ValueTask<ILockLease> DowngradeAsync(CancellationToken cancellationToken = default)
    {
        UpgradeGuard.CheckDowngrade(this);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<ILockLease>(cancellationToken) : FlowEntry.Add().CompleteAsync(DowngradeAsync());
    }

    private async ValueTask<ILockLease?> UpgradeAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        // Disposed readers and a cancelled upgrade must not refuse this one.
        await Hold.Host.CleanedUpAsync(Name).WaitAsync(cancellationToken).ConfigureAwait(false);
        ThrowIfLost();
        FlowLeases.Lend(this);
        if (await locks.UpgradeAsync(Hold, wait, cancellationToken).ConfigureAwait(false) is { } writer)
            return await TakeOverAsync(writer, LockMode.Write).ConfigureAwait(false);

        // The upgrade was refused because there are other readers, or because this lease has ended.
        var failure = await ReadWriteLocks.ConfirmAsync(Hold).ConfigureAwait(false);
        ThrowIfLost();
        return failure is null ? null : throw LockCoordinator.Unavailable(Name, failure);
    }

    private async ValueTask<ILockLease> DowngradeAsync()
    {
        ThrowIfLost();

        // A release must not pass on a hold that Redis replaces. Checked again, because one may just have done so.
        Hold.MarkPinned();
        ThrowIfLost();
        if (await locks.DowngradeAsync(Hold).ConfigureAwait(false) is { } reader)
            return await TakeOverAsync(reader, LockMode.Read).ConfigureAwait(false);

        await ReadWriteLocks.ConfirmAsync(Hold).ConfigureAwait(false);
        ThrowIfLost();
        throw new LockLostException(Name, $"The lease of lock '{Name}' is lost: {WhyLost}. Somebody else may hold it now.");
    }

    /// <summary>The next lease has replaced this one in Redis. If this lease has ended in the meantime, the next one is released too.</summary>
    private async ValueTask<ILockLease> TakeOverAsync(ILockLease next, LockMode nextMode)
    {
        if (!TryExchange(nextMode))
        {
            await next.DisposeAsync().ConfigureAwait(false);
            ThrowIfLost();
        }

        ContinueAs((LockLease)next);
        EndExchanged();
        Hold.Supersede();
        return next;
    }
}
