using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Testing.Leases;

/// <summary>Wraps a detached leadership of the in-memory provider and applies the faults that the test configures.</summary>
internal sealed class TestDetachedLeadership(DetachedGrant grant, TestStore store) : TestDetachedLease(grant, store), IDetachedLeadership
{
    private readonly TestStore _store = store;

    public async ValueTask<bool> ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        await SimulateCallAsync(cancellationToken).ConfigureAwait(false);
        var proclaimed = await ((IDetachedLeadership)Inner).ProclaimAsync(value, cancellationToken).ConfigureAwait(false);
        if (!proclaimed)
            _store.RecordDetachedLeaseEnd(LeaseId, LockEventKind.Lost);
        return proclaimed;
    }
}
