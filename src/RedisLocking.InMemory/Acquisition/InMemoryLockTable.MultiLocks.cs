using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

// Acquires multiple locks atomically. Methods with the suffix _NeedsGate require the caller to hold _gate. PendingGrants collects the waiters that acquire a
// lock under _gate, so that they can be notified after it's exited.
internal sealed partial class InMemoryLockTable
{
    /// <summary>Acquires all of the locks, or none.</summary>
    /// <exception cref="LockUnavailableException">One of the names is held as a different lock type.</exception>
    public MultiLockAttempt TryAcquireAll(InMemoryLock[] locks)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        var leases = new InMemoryLease[locks.Length];
        (LockName Name, IHolder Holder)? conflict;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            ThrowIfSessionClosed_NeedsGate(locks[0].Terms.Session); // The locks all belong to the same session, or to none.
            conflict = FindConflict_NeedsGate(locks, now, ref grants);
            if (conflict is null)
            {
                for (var index = 0; index < locks.Length; index++)
                    leases[index] = AcquireAvailable_NeedsGate(locks[index], now);
            }
        }

        grants.Notify();
        if (conflict is { } blocker)
            return new MultiLockConflict(blocker.Name, LockAttempt.GetRetryAfter(blocker.Holder.ExpiresIn));

        foreach (var lease in leases)
            lease.StartMaxHoldTimer();
        return new AcquiredParts(leases);
    }

    // Checks all locks before any is acquired. No entry is created for a free lock.
    private (LockName Name, IHolder Holder)? FindConflict_NeedsGate(InMemoryLock[] locks, GrantMoment now, ref PendingGrants grants)
    {
        foreach (var requested in locks)
        {
            if (!_held.TryGetValue(requested.Name, out var held))
                continue;

            ThrowIfDifferentKind(held, requested.Name, requested.Request);
            UpdatePermits_NeedsGate(held, requested.Request, now, ref grants);
            if (held.Waiters.Count > 0 || !held.HasRoomFor(requested.Request))
                return (requested.Name, held.OldestHolder);
        }

        return null;
    }

    private InMemoryLease AcquireAvailable_NeedsGate(InMemoryLock requested, GrantMoment now)
    {
        var held = GetOrAdd_NeedsGate(requested.Name, requested.Request);
        held.Permits = requested.Request.Permits;
        return AddHolder_NeedsGate(held, requested.Name, requested.Request, requested.Terms, now);
    }
}
