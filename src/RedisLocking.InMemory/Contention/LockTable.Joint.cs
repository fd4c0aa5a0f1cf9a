using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>Acquires all of the locks, or none.</summary>
    /// <exception cref="LockUnavailableException">One of the names is held as a different lock type.</exception>
    public JointAttempt TakeAll(InMemoryLock[] locks)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        var leases = new InMemoryLease[locks.Length];
        (LockName Name, IHolder Holder)? refused;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            ThrowIfSessionClosed(locks[0].Terms.Session); // The locks all belong to the same session, or to none.
            refused = FindRefusal(locks, now, ref grants);
            if (refused is null)
            {
                for (var index = 0; index < locks.Length; index++)
                    leases[index] = TakeFree(locks[index], now);
            }
        }

        grants.Notify();
        if (refused is { } by)
            return JointAttempt.Conflict(by.Name, LockAttempt.Hint(by.Holder.ExpiresIn));

        foreach (var lease in leases)
            lease.StartMaxHold();
        return JointAttempt.Granted(leases);
    }

    // Checks all locks before any is acquired. No entry is created for a free lock.
    private (LockName Name, IHolder Holder)? FindRefusal(InMemoryLock[] locks, GrantMoment now, ref PendingGrants grants)
    {
        foreach (var wanted in locks)
        {
            if (!_held.TryGetValue(wanted.Name, out var held))
                continue;

            ThrowIfMixed(held, wanted.Name, wanted.Request);
            Resize(held, wanted.Request, now, ref grants);
            if (held.Waiters.Count > 0 || !held.HasRoomFor(wanted.Request))
                return (wanted.Name, held.OldestHolder);
        }

        return null;
    }

    private InMemoryLease TakeFree(InMemoryLock wanted, GrantMoment now)
    {
        var held = Find(wanted.Name, wanted.Request);
        held.Permits = wanted.Request.Permits;
        return Hold(held, wanted.Name, wanted.Request, wanted.Terms, now);
    }
}
