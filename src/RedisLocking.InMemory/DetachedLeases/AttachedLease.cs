using RedisLocking.Core.Locks;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>
/// A detached lease that code in this process holds, with the same id and token. Several callers may hold one detached
/// lease. The first that releases it ends it for all.
/// </summary>
internal sealed class AttachedLease(DetachedHold hold, GrantMoment now, TimeProvider time, ILeaseTable table)
    : InMemoryLease(new LeaseGrant(hold.Name, hold.LeaseId, hold.Grant.Token, hold.Grant.Terms, now.Timestamp, time), table)
{
    public DetachedHold Hold => hold;

    public override LockAccess Access => new(hold.Mode, hold.Grant.Permits, hold.Grant.MinHold);
}
