using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>
/// The leases of requests whose writes are not committed yet. They stay held until then, because the next holder would not see the writes
/// before. A later request for the same lock borrows the lease.
/// </summary>
/// <remarks>It is thread-safe, because the requests in a transaction of the application do not take turns.</remarks>
internal sealed class KeptLeases
{
    private readonly Lock _gate = new();
    private readonly List<Kept> _kept = [];
    private volatile bool _hasEnded;
    private ITimer? _limit;

    public bool HasEnded => _hasEnded;

    /// <summary>Whether the leases wait for a save, and not for a transaction.</summary>
    public bool IsForSave => _limit is not null;

    public bool IsLent => Any(static kept => !kept.IsFree);

    /// <summary>Whether it has a lease that no request uses any more.</summary>
    public bool HasFreeLease => Any(static kept => kept.IsFree);

    /// <summary>Gets the leases at the end, unless it has ended too. A save can come after a transaction, and a transaction after a save.</summary>
    public KeptLeases? Heir { get; set; }

    public static KeptLeases ForSave(TimeProvider time, TimeSpan limit)
    {
        var kept = new KeptLeases();
        using (ExecutionContext.SuppressFlow())
            kept._limit = time.CreateTimer(static kept => _ = ((KeptLeases)kept!).ReleaseAsync(), kept, limit, Timeout.InfiniteTimeSpan);
        return kept;
    }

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
            _kept.Add(new Kept(single, LockAccess.From(policy)));
            return _kept[^1].Lend();
        }
    }

    /// <summary>Returns null if the request must acquire the lock. A lease that it would wait for is released first.</summary>
    /// <remarks>A lease with a MinHold is never lent, because each request must count against the rate.</remarks>
    public async ValueTask<ILockLease?> TryBorrowAsync(LockName name, LockPolicy policy)
    {
        var wanted = LockAccess.From(policy);
        List<Kept> inTheWay;
        lock (_gate)
        {
            var free = _kept.FindAll(kept => kept.IsFree && kept.Lease.Name == name && kept.Access.Permits == wanted.Permits);
            if (free.Find(kept => !HasMinHold(kept.Access) && !HasMinHold(wanted) && LockAccess.From(kept.Lease).Excludes(wanted)) is { } serving)
                return serving.Lend();

            inTheWay = free.FindAll(kept => (kept.Access.Mode == LockMode.Exclusive) == (wanted.Mode == LockMode.Exclusive));
            _kept.RemoveAll(inTheWay.Contains);
        }

        foreach (var kept in inTheWay)
            await kept.LeaveAsync().ConfigureAwait(false);
        return null;

        static bool HasMinHold(LockAccess access) => access.MinHold > TimeSpan.Zero;
    }

    /// <summary>Shows the leases to the rules against deadlocks, until the calling <c>async</c> method returns.</summary>
    public void LendToFlow()
    {
        lock (_gate)
            _kept.ForEach(static kept => FlowLeases.AddToFlow(kept.Lease));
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

        _limit?.Dispose();
        return Heir?.Inherit(all) is true ? Task.CompletedTask : Task.WhenAll(all.Select(static kept => kept.LeaveAsync().AsTask()));
    }

    private bool Any(Predicate<Kept> matches)
    {
        lock (_gate)
            return _kept.Exists(matches);
    }

    private bool Inherit(Kept[] leases)
    {
        lock (_gate)
        {
            if (!_hasEnded)
                _kept.AddRange(leases);
            return !_hasEnded;
        }
    }

    private sealed class Kept(ILockLease lease, LockAccess access)
    {
        private int _users = 1; // The transaction, and at most one request.

        public ILockLease Lease => lease;

        public LockAccess Access => access;

        public bool IsFree => Volatile.Read(ref _users) == 1;

        public SharedLease Lend()
        {
            Interlocked.Increment(ref _users);
            return new SharedLease(lease, LeaveAsync);
        }

        public ValueTask LeaveAsync() => Interlocked.Decrement(ref _users) == 0 ? lease.DisposeAsync() : ValueTask.CompletedTask;
    }
}
