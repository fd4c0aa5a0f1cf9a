using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>Represents the lease of a reader or a writer.</summary>
internal sealed class InMemoryReadWriteLease(LockMode mode, LeaseGrant grant, InMemoryLockTable table) : InMemoryLease(grant, table), IReadWriteLease
{
    public override LockMode Mode => mode;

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
        return flowEntry.CompleteAsync(DowngradeNow());
    }

    private async ValueTask<ILockLease?> UpgradeAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        ThrowIfLost();
        FlowLeases.AddToFlow(this);
        return await table.UpgradeAsync(this, wait, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ILockLease> DowngradeNow()
    {
        try
        {
            ThrowIfLost();
            return new ValueTask<ILockLease>(table.Downgrade(this));
        }
        catch (LockLostException exception)
        {
            return ValueTask.FromException<ILockLease>(exception);
        }
    }
}
