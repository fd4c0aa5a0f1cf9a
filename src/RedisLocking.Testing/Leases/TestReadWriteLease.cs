using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Testing.Faults;

namespace RedisLocking.Testing.Leases;

/// <summary>
/// Represents the lease of a reader or a writer. An upgrade or downgrade replaces it with a new lease, which <c>FlowEntry</c> records as held by the
/// calling async call chain (flow).
/// </summary>
internal sealed class TestReadWriteLease(IReadWriteLease granted, TimeSpan? maxHold, TestStore store) : TestLease(granted, maxHold, store), IReadWriteLease
{
    private readonly TestStore _store = store;

    public LockMode Mode => granted.Mode;

    public ValueTask<ILockLease?> TryUpgradeAsync(TimeSpan wait, CancellationToken cancellationToken = default)
    {
        UpgradeGuard.CheckUpgrade(this, wait);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<ILockLease?>(cancellationToken)
            : FlowEntry.Add().CompleteAsync(UpgradeCoreAsync(wait, cancellationToken));
    }

    public ValueTask<ILockLease> DowngradeAsync(CancellationToken cancellationToken = default)
    {
        UpgradeGuard.CheckDowngrade(this);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<ILockLease>(cancellationToken)
            : FlowEntry.Add().CompleteAsync(DowngradeCoreAsync(cancellationToken));
    }

    private async ValueTask<ILockLease?> UpgradeCoreAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        ThrowIfLost();
        await _store.SimulateCallAndRecordOutageAsync([Name], FencingToken, cancellationToken).ConfigureAwait(false);
        if (_store.Faults.Find<HoldFault>(Name) is { } otherHolder)
        {
            await otherHolder.AcquireReadLeaseAsync(_store.Inner.ReadLock(Name)).ConfigureAwait(false);

            // The victim of a deadlock fails without waiting.
            if (otherHolder.IsDeadlock)
                wait = TimeSpan.Zero;
        }

        _store.AddInnerLeasesToFlow();
        var writer = await granted.TryUpgradeAsync(wait, cancellationToken).ConfigureAwait(false);
        if (writer is not null)
            return await ReplaceWithAsync(writer, LockMode.Write).ConfigureAwait(false);

        _store.History.Add(LockEventKind.Refused, Name);
        return null;
    }

    private async ValueTask<ILockLease> DowngradeCoreAsync(CancellationToken cancellationToken)
    {
        ThrowIfLost();
        await _store.SimulateCallAndRecordOutageAsync([Name], FencingToken, cancellationToken).ConfigureAwait(false);
        var reader = await granted.DowngradeAsync(cancellationToken).ConfigureAwait(false);
        return await ReplaceWithAsync(reader, LockMode.Read).ConfigureAwait(false);
    }

    private async ValueTask<ILockLease> ReplaceWithAsync(ILockLease next, LockMode mode)
    {
        if (!TryMarkReplaced(mode))
        {
            // This lease was lost or released while its replacement was being acquired.
            await next.DisposeAsync().ConfigureAwait(false);
            throw new LockLostException(Name, $"The lease on lock '{Name}' was released, lost or detached during the upgrade or downgrade.");
        }

        CompleteReplacement();
        _store.History.Add(LockEventKind.Released, Name, FencingToken);
        var lease = _store.WrapLease(next, MaxHold);
        RecordReplacement(lease);
        return lease;
    }
}
