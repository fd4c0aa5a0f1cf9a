namespace RedisLocking.Acquisition;

// Lists and force-releases locks. An upgrader is a reader that is waiting to upgrade to the write lock. Methods with the suffix _NeedsGate require the caller
// to hold _gate. PendingGrants collects the waiters that acquire a lock under _gate, so that they can be notified after it's exited.
internal sealed partial class InMemoryLockTable
{
    private const string ForcedReleaseReason = "an administrator force-released the lock";

    /// <summary>Returns the names of all held locks, in no particular order.</summary>
    public LockName[] GetNames()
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
        List<LockSnapshot> snapshots = [];
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            foreach (var name in names)
            {
                if (_held.TryGetValue(name, out var held))
                    snapshots.Add(CreateSnapshot(name, held));
            }
        }

        return snapshots;
    }

    /// <summary>
    /// Revokes the leases of all holders and passes the lock to the next waiters. Returns null if the lock is free, or if the specified
    /// lease doesn't hold it.
    /// </summary>
    public (LockSnapshot Snapshot, FencingToken Token)? ForceRelease(LockName name, string? leaseId)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        LockSnapshot snapshot;
        LockWaiter? upgrader;
        FencingToken token;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            if (!_held.TryGetValue(name, out var held))
                return null;
            if (leaseId is not null && !held.Holders.Any(holder => holder.LeaseId == leaseId))
                return null;

            snapshot = CreateSnapshot(name, held);
            token = _leases.NextToken(now);
            upgrader = held.Upgrader;
            upgrader?.TryLeave_NeedsGate();
            foreach (var holder in snapshot.Holders)
                _detached.Remove(holder.LeaseId);
            held.Holders.Clear();
            ClearLeader_NeedsGate(held);
            GrantToWaiters_NeedsGate(held, now, ref grants);
            if (held.Holders.Count == 0)
                _held.Remove(name);
        }

        // Notify the previous holders of the loss before the next holder is resumed.
        foreach (var holder in snapshot.Holders)
            holder.Revoke(ForcedReleaseReason);
        upgrader?.Fail(new LockLostException(name, $"The read lease on lock '{name}' is lost: {ForcedReleaseReason}."));
        grants.Notify();
        return (snapshot, token);
    }

    private static LockSnapshot CreateSnapshot(LockName name, HeldLock held) => new(name, held.Kind, [.. held.Holders], [.. held.Waiters], held.Permits);
}
