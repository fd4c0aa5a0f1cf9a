using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Testing.Leases;

/// <summary>
/// Wraps a detached lease of the in-memory provider and applies the faults that the test configures. A detached lease belongs to a handle instead of a
/// process, and <c>grant</c> is the content of that handle.
/// </summary>
internal class TestDetachedLease(DetachedGrant grant, TestStore store) : IDetachedLease
{
    public LockName Name => grant.Name;

    public string LeaseId { get; } = grant.LeaseId;

    public string? Owner => grant.Owner;

    public TimeSpan Ttl => grant.Ttl;

    public FencingToken FencingToken => grant.Token;

    protected IDetachedLease Inner { get; } = store.Inner.Attach(LeaseHandleFormat.Write([grant]));

    public async ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default)
    {
        await SimulateCallAsync(cancellationToken).ConfigureAwait(false);
        var remaining = await Inner.CheckAsync(cancellationToken).ConfigureAwait(false);
        if (remaining is null)
            store.RecordDetachedLeaseEnd(LeaseId, LockEventKind.Lost);
        return remaining;
    }

    public async ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default)
    {
        await SimulateCallAsync(cancellationToken).ConfigureAwait(false);
        var renewed = await Inner.RenewAsync(cancellationToken).ConfigureAwait(false);
        if (!renewed)
            store.RecordDetachedLeaseEnd(LeaseId, LockEventKind.Lost);
        return renewed;
    }

    public async ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default)
    {
        await SimulateCallAsync(cancellationToken).ConfigureAwait(false);
        var wasHeld = await Inner.ReleaseAsync(cancellationToken).ConfigureAwait(false);
        store.RecordDetachedLeaseEnd(LeaseId, wasHeld ? LockEventKind.Released : LockEventKind.Lost);
        if (wasHeld)
            store.OnDetachedLeaseReleased(LeaseId, except: null);
        return wasHeld;
    }

    public async ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default)
    {
        await SimulateCallAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var attached = await Inner.HoldAsync(cancellationToken).ConfigureAwait(false);
            return store.WrapAttachedLease(attached);
        }
        catch (LockLostException)
        {
            store.RecordDetachedLeaseEnd(LeaseId, LockEventKind.Lost);
            throw;
        }
    }

    protected ValueTask SimulateCallAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return store.SimulateCallAndRecordOutageAsync([Name], FencingToken, cancellationToken);
    }
}
