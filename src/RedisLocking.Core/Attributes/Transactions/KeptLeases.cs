using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>
/// The leases that nested requests have taken in a transaction. They stay held until it has ended, because the next holder would not see
/// the writes before. A later request for the same lock borrows the lease.
/// </summary>
/// <remarks>It is thread-safe, because the requests in a transaction of the application do not take turns.</remarks>
internal sealed class KeptLeases
{
    private readonly Lock _gate = new();
    private readonly List<Kept> _kept = [];
    private volatile bool _hasEnded;

    public bool HasEnded => _hasEnded;

    /// <summary>Takes over the locks that a request has acquired itself. Returns the lease that the request releases in place of its own.</summary>
    public ILockLease TakeOver(ILockLease lease, LockPolicy policy) => lease switch
    {
        SharedLease => lease,
        { Parts.Count: > 0 } => new JointLease([.. lease.Parts.Select(part => TakeOver(part, policy))]),
        _ => Keep(lease, policy),
    };

    /// <summary>Takes over the lease of a single lock, and lends it to the request that has acquired it.</summary>
    public ILockLease Keep(ILockLease single, LockPolicy policy)
    {
        lock (_gate)
        {
            if (_hasEnded)
                return single;
            _kept.Add(new Kept(single, policy.Permits));
            return _kept[^1].Lend();
        }
    }

    /// <summary>Returns null if no lease of this lock is free and serves the policy.</summary>
    /// <exception cref="LockHeldByFlowException">The lease would free the lock too soon.</exception>
    public ILockLease? TryBorrow(LockName name, LockPolicy policy)
    {
        var wanted = LockAccess.Of(policy);
        lock (_gate)
        {
            if (_kept.Find(Serves) is not { } free)
                return null;
            SharedLease.ThrowIfLess(free.Lease, wanted, "A later request of its transaction");
            return free.Lend();
        }

        bool Serves(Kept kept) => kept.IsFree && kept.Lease.Name == name && kept.Permits == policy.Permits && LockAccess.Of(kept.Lease).Excludes(wanted);
    }

    /// <summary>Shows the leases to the rules against deadlocks, until the calling <c>async</c> method returns.</summary>
    public void LendToFlow()
    {
        lock (_gate)
            _kept.ForEach(static kept => FlowLeases.Lend(kept.Lease));
    }

    /// <summary>Call it when the transaction has ended. A lease that is still borrowed is released when it is given back.</summary>
    public Task ReleaseAsync()
    {
        Kept[] all;
        lock (_gate)
        {
            (all, _hasEnded) = ([.. _kept], true);
            _kept.Clear();
        }

        return Task.WhenAll(all.Select(static kept => kept.LeaveAsync().AsTask()));
    }

    private sealed class Kept(ILockLease lease, int permits)
    {
        private int _users = 1; // The transaction, and at most one request.

        public ILockLease Lease => lease;

        public int Permits => permits;

        public bool IsFree => Volatile.Read(ref _users) == 1;

        public SharedLease Lend()
        {
            Interlocked.Increment(ref _users);
            return new SharedLease(lease, LeaveAsync);
        }

        public ValueTask LeaveAsync() => Interlocked.Decrement(ref _users) == 0 ? lease.DisposeAsync() : ValueTask.CompletedTask;
    }
}
