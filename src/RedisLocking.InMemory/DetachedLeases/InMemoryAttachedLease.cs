using RedisLocking.Core.Locks;
using RedisLocking.Leases;

namespace RedisLocking.DetachedLeases;

/// <summary>
/// Represents the in-process lease through which a caller holds a detached lease. It has the same ID and fencing token as the detached lease.
/// Multiple callers can hold the same detached lease, and the first release applies to all of them.
/// </summary>
internal sealed class InMemoryAttachedLease(DetachedHolder holder, GrantMoment now, TimeProvider time, ILeaseTable table)
    : InMemoryLease(new LeaseGrant(holder.Name, holder.LeaseId, holder.Grant.Token, holder.Grant.Terms, now.Timestamp, time), table)
{
    public DetachedHolder Holder => holder;

    public override LockAccess Access => new(holder.Mode, holder.Grant.Permits, holder.Grant.MinHold);
}
