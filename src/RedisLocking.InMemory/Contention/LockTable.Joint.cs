using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;

namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    /// <summary>Acquires all of the locks, or none.</summary>
    /// <exception cref="LockUnavailableException">One of the names is held as a different lock type.</exception>
    public JointAttempt TryAcquireAll(InMemoryLock[] locks)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        var leases = new InMemoryLease[locks.Length];
        (LockName Name, IHolder Holder)? conflict;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            ThrowIfSessionClosed(locks[0].Terms.Session); // The locks all belong to the same session, or to none.
            conflict = FindConflict(locks, now, ref grants);
            if (conflict is null)
            {
                for (var index = 0; index < locks.Length; index++)
                    leases[index] = AcquireFree(locks[index], now);
            }
        }

        grants.Notify();
        if (conflict is { } blocker)
            return JointAttempt.Conflict(blocker.Name, LockAttempt.GetRetryAfter(blocker.Holder.ExpiresIn));

        foreach (var lease in leases)
            lease.StartMaxHold();
        return JointAttempt.Granted(leases);
    }

    // Checks all locks before any is acquired. No entry is created for a free lock.
    private (LockName Name, IHolder Holder)? FindConflict(InMemoryLock[] locks, GrantMoment now, ref PendingGrants grants)
    {
        foreach (var requested in locks)
        {
            if (!_held.TryGetValue(requested.Name, out var held))
                continue;

            ThrowIfMixed(held, requested.Name, requested.Request);
            Resize(held, requested.Request, now, ref grants);
            if (held.Waiters.Count > 0 || !held.HasRoomFor(requested.Request))
                return (requested.Name, held.OldestHolder);
        }

        return null;
    }

    private InMemoryLease AcquireFree(InMemoryLock requested, GrantMoment now)
    {
        var held = GetOrAdd(requested.Name, requested.Request);
        held.Permits = requested.Request.Permits;
        return AddHolder(held, requested.Name, requested.Request, requested.Terms, now);
    }
}
