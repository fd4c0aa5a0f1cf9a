using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

internal sealed partial class InMemoryLockTable
{
    /// <summary>
    /// Calls <paramref name="action"/> with a value that indicates whether the lease still holds its lock. The holder can't change during the call.
    /// </summary>
    public T RunWithLease<T>(LockName name, string leaseId, Func<bool, T> action)
    {
        IHolder? holder;
        lock (_gate)
            holder = _held.GetValueOrDefault(name)?.Holders.FirstOrDefault(candidate => candidate.LeaseId == leaseId);

        // Check for expiration outside the gate, because an expired lease passes its lock to the next waiter.
        var isLive = holder is InMemoryLease lease ? lease.IsLive : FindDetachedHolder(leaseId) is not null;
        lock (_gate)
        {
            var isStillHolder = holder?.Node.List is not null;
            return action(isLive && isStillHolder);
        }
    }

    /// <summary>Calls <paramref name="action"/> with the lease ID of the lock's first holder, or null. The holder can't change during the call.</summary>
    public T RunWithHolder<T>(LockName name, Func<string?, T> action)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            return action(_held.GetValueOrDefault(name)?.Holders.First?.Value.LeaseId);
        }
    }
}
