using RedisLocking.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

internal sealed partial class InMemoryLockTable
{
    /// <summary>Runs the action with the leases that still hold their locks. The holders can't change while the action runs.</summary>
    public void RunWithLeases(IReadOnlyCollection<InMemoryLease> leases, Action<IReadOnlySet<InMemoryLease>> action)
    {
        // Check for expiration outside the gate, because an expired lease passes its lock to the next waiter.
        var live = leases.Where(lease => lease.IsLive).ToList();
        lock (_gate)
            action(live.Where(IsHolder_NeedsGate).ToHashSet());
    }

    // While a lease is attached to a detached lease, the detached lease represents it in the list of holders.
    private static bool IsHolder_NeedsGate(InMemoryLease lease)
    {
        if (lease is InMemoryAttachedLease attached && attached.Holder.Attached.Contains(attached))
            return attached.Holder.Node.List is not null;
        return lease.Node.List is not null;
    }
}
