using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Leases;

namespace RedisLocking.Permits;

/// <summary>
/// Represents the lease of a reader or a writer. Its lock entry represents the lease ID in Redis, and an upgrade or downgrade replaces both the lease
/// and the entry. A flow entry records the new lease as held by the caller's async flow.
/// </summary>
internal sealed class ReadWriteLease(LockMode mode, ReadWriteLocks locks, LockEntry entry, FencingToken token, int pass)
    : RedisLease(entry, token, pass), IReadWriteLease
{
    public LockMode Mode => mode;

    public ValueTask<ILockLease?> TryUpgradeAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        UpgradeGuard.CheckUpgrade(this, wait);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<ILockLease?>(cancellationToken);

        var flowEntry = FlowEntry.Add();
        return flowEntry.CompleteAsync(UpgradeAsync(wait, cancellationToken));
    }

    public ValueTask<ILockLease> DowngradeAsync(CancellationToken cancellationToken = default)
    {
        UpgradeGuard.CheckDowngrade(this);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<ILockLease>(cancellationToken);

        var flowEntry = FlowEntry.Add();
        return flowEntry.CompleteAsync(DowngradeAsync());
    }

    private async ValueTask<ILockLease?> UpgradeAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        // Readers that were already disposed, and a previous upgrade that was canceled, must not cause a conflict for this upgrade.
        await Entry.Host.WaitForCleanupAsync(Name).WaitAsync(cancellationToken).ConfigureAwait(false);
        ThrowIfLost();
        FlowLeases.AddToFlow(this);
        var writer = await locks.UpgradeAsync(Entry, wait, cancellationToken).ConfigureAwait(false);
        if (writer is not null)
            return await TakeOverAsync(writer, LockMode.Write).ConfigureAwait(false);

        // The upgrade failed either because there are other readers or because this lease is lost. Check which one it is.
        var failure = await ReadWriteLocks.CheckForLossAsync(Entry).ConfigureAwait(false);
        ThrowIfLost();
        if (failure is not null)
            throw LockCoordinator.CreateUnavailableException(Name, failure);
        return null;
    }

    private async ValueTask<ILockLease> DowngradeAsync()
    {
        ThrowIfLost();

        // Pin the entry, so that a concurrent release can't hand it to a local waiter while Redis replaces it. Then check again, because a release
        // might have handed it over just before it was pinned.
        Entry.MarkPinned();
        ThrowIfLost();
        var reader = await locks.DowngradeAsync(Entry).ConfigureAwait(false);
        if (reader is not null)
            return await TakeOverAsync(reader, LockMode.Read).ConfigureAwait(false);

        // Redis no longer has the write lease. The check marks the entry as lost, and the lease is gone even if the check itself fails.
        _ = await ReadWriteLocks.CheckForLossAsync(Entry).ConfigureAwait(false);
        ThrowIfLost();
        throw Entry.Loss.ToException(Name);
    }

    /// <summary>
    /// Switches to the lease that has replaced this one in Redis. If this lease was lost or released in the meantime, the new lease is released too.
    /// </summary>
    private async ValueTask<ILockLease> TakeOverAsync(ILockLease next, LockMode nextMode)
    {
        if (!TryMarkReplaced(nextMode))
        {
            await next.DisposeAsync().ConfigureAwait(false);
            ThrowIfLost();
        }

        RecordReplacement((LockLease)next);
        CompleteReplacement();
        Entry.Supersede();
        return next;
    }
}
