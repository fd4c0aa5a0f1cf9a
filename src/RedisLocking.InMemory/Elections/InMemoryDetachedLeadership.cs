using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Elections;

/// <summary>Represents a detached leadership in the lock table.</summary>
internal sealed class InMemoryDetachedLeadership(DetachedGrant grant, InMemoryLockTable table) : InMemoryDetachedLease(grant, table), IDetachedLeadership
{
    public ValueTask<bool> ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        return ExecuteAsync(() => Table.Proclaim(LeaseId, value), cancellationToken);
    }
}
