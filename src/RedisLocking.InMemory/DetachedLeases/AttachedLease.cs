using RedisLocking.Core.Locks;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>
/// Represents a detached lease that code in this process holds, with the same ID and fencing token. Multiple callers can hold the same
/// detached lease, and the first release applies to all of them.
/// </summary>
internal sealed class AttachedLease(DetachedHold hold, GrantMoment now, TimeProvider time, ILeaseTable table)
    : InMemoryLease(new LeaseGrant(hold.Name, hold.LeaseId, hold.Grant.Token, hold.Grant.Terms, now.Timestamp, time), table)
{
    public DetachedHold Hold => hold;

    public override LockAccess Access => new(hold.Mode, hold.Grant.Permits, hold.Grant.MinHold);
}
