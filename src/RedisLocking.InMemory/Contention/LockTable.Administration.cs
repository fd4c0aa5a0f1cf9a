namespace RedisLocking.Contention;

internal sealed partial class LockTable
{
    private const string TakenAway = "an administrator force-released the lock";

    /// <summary>Returns the names of all held locks, in no particular order.</summary>
    public LockName[] Names()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            return [.. _held.Keys];
        }
    }

    /// <summary>Returns the state of each specified lock that is held.</summary>
    public List<LockSnapshot> GetSnapshots(IEnumerable<LockName> names)
    {
        List<LockSnapshot> seen = [];
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            foreach (var name in names)
            {
                if (_held.TryGetValue(name, out var held))
                    seen.Add(Snapshot(name, held));
            }
        }

        return seen;
    }

    /// <summary>
    /// Revokes the leases of all holders and passes the lock to the next waiters. Returns null if the lock is free, or if the specified
    /// lease doesn't hold it.
    /// </summary>
    public (LockSnapshot Taken, FencingToken Token)? ForceRelease(LockName name, string? leaseId)
    {
        var now = _leases.Now();
        var grants = default(PendingGrants);
        LockSnapshot taken;
        LockWaiter? upgrader;
        FencingToken token;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            if (!_held.TryGetValue(name, out var held) || (leaseId is not null && !held.Holders.Any(holder => holder.LeaseId == leaseId)))
                return null;

            taken = Snapshot(name, held);
            token = _leases.NextToken(now);
            upgrader = held.Upgrader;
            upgrader?.TryLeave_NeedsGate();
            foreach (var holder in taken.Holders)
                _detached.Remove(holder.LeaseId);
            held.Holders.Clear();
            ClearLeader_NeedsGate(held);
            GrantToWaiters(held, now, ref grants);
            if (held.Holders.Count == 0)
                _held.Remove(name);
        }

        // Notify the previous holders of the loss before the next holder is resumed.
        foreach (var holder in taken.Holders)
            holder.Revoke(TakenAway);
        upgrader?.Refuse(new LockLostException(name, $"The read lease on lock '{name}' is lost: {TakenAway}."));
        grants.Notify();
        return (taken, token);
    }

    private static LockSnapshot Snapshot(LockName name, HeldLock held) => new(name, held.Kind, [.. held.Holders], [.. held.Waiters], held.Permits);
}
