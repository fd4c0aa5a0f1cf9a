using RedisLocking.Core.Locks;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

// Upgrades and downgrades the leases of read/write locks. A mode change replaces the lease with a new one. A lease's Node is in the list of holders only
// while it holds the lock. Methods with the suffix _NeedsGate require the caller to hold _gate. PendingGrants collects the waiters that acquire a lock under
// _gate, so that they can be notified after it's exited.
internal sealed partial class InMemoryLockTable
{
    /// <summary>
    /// Upgrades a read lease as soon as it's the only holder. Returns null if other readers remain after the wait, if another reader is already
    /// waiting to upgrade, or if the wait is the victim of a deadlock.
    /// </summary>
    /// <exception cref="LockLostException">The read lease is no longer valid.</exception>
    public ValueTask<ILockLease?> UpgradeAsync(InMemoryReadWriteLease reader, TimeSpan wait, CancellationToken cancellationToken)
    {
        var now = _leases.ReadClock();
        InMemoryLease? granted = null;
        LockWaiter? waiter = null;
        bool isInvalid;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            isInvalid = reader.Node.List is null;
            if (!isInvalid)
            {
                var held = _held[reader.Name];
                if (held.Holders.Count == 1)
                {
                    granted = TryChangeMode_NeedsGate(held, reader, LockMode.Write, now);
                    isInvalid = granted is null;
                }
                else if (wait != TimeSpan.Zero && held.Upgrader is null)
                {
                    // Only one reader can wait to upgrade, because two would wait for each other.
                    waiter = new LockWaiter(reader);
                    waiter.JoinAtHead_NeedsGate(held.Waiters);
                }
            }
        }

        if (isInvalid)
            throw CreateLostException(reader);
        if (waiter is not null)
            return WaitAsync(waiter, wait, OnConflict.ReturnNull, cancellationToken);
        if (granted is not null)
            CompleteModeChange(granted, reader);
        return new ValueTask<ILockLease?>(granted);
    }

    /// <summary>Downgrades a write lease to a read lease.</summary>
    /// <exception cref="LockLostException">The write lease is no longer valid.</exception>
    public InMemoryLease Downgrade(InMemoryReadWriteLease writer)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        InMemoryLease? granted = null;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            if (writer.Node.List is not null)
            {
                var held = _held[writer.Name];
                granted = TryChangeMode_NeedsGate(held, writer, LockMode.Read, now);
                GrantToWaiters_NeedsGate(held, now, ref grants);
            }
        }

        grants.Notify();
        if (granted is null)
            throw CreateLostException(writer);

        CompleteModeChange(granted, writer);
        return granted;
    }

    // Returns null if the lease has just become invalid and is about to be removed from the table.
    private InMemoryLease? TryChangeMode_NeedsGate(HeldLock held, InMemoryReadWriteLease lease, LockMode mode, GrantMoment now)
    {
        if (!lease.TryMarkReplaced(mode))
            return null;

        held.Holders.Remove(lease.Node);
        return AddHolder_NeedsGate(held, lease.Name, mode == LockMode.Write ? LockRequest.Write : LockRequest.Read, lease.Terms, now);
    }

    private static void CompleteModeChange(InMemoryLease granted, InMemoryLease replaced)
    {
        replaced.CompleteReplacement(granted);
        granted.StartMaxHoldTimer();
    }

    private static LockLostException CreateLostException(InMemoryLease lease) =>
        new(lease.Name, $"The lease on lock '{lease.Name}' was released, lost or detached in the meantime.");
}
