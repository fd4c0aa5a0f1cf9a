using System.Transactions;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>
/// Holds the leases of requests that have completed before their writes are committed. If such a lease were released immediately, the next holder
/// wouldn't see those writes. A later request for the same lock borrows the lease instead of acquiring the lock again.
/// </summary>
/// <remarks>This class is thread-safe, because the requests in an application-managed transaction can run concurrently.</remarks>
internal sealed partial class DeferredLeaseSet
{
    private readonly Lock _gate = new();
    private readonly List<DeferredLease> _entries = [];

    /// <summary>Gets the transaction of the <see cref="TransactionScope"/> that the collection belongs to, or null if it belongs to something else.</summary>
    public Transaction? AmbientTransaction { get; init; }

    /// <summary>Gets a value indicating whether the collection has a lease that no request is using.</summary>
    public bool HasFreeLease => HasEntry(static entry => entry.IsFree);

    /// <summary>Gets a value indicating whether a request is using one of the leases.</summary>
    private bool IsLent => HasEntry(static entry => !entry.IsFree);

    /// <summary>
    /// Takes ownership of the locks that a request has acquired. Returns a borrowed lease, which the request must release instead of the original lease.
    /// </summary>
    public ILockLease TakeOver(ILockLease lease, LockPolicy policy)
    {
        if (lease is SharedLease)
            return lease;
        if (lease.Parts is not { Count: > 0 })
            return TakeOverSingle(lease, policy);

        ILockLease[] parts = [.. lease.Parts.Select(part => TakeOver(part, policy))];
        return new MultiLockLease(parts);
    }

    /// <summary>
    /// Takes ownership of the lease of a single lock, and lends it to the request that acquired it. After <see cref="ReleaseAsync"/>, returns the lease
    /// unchanged, so that the request releases it.
    /// </summary>
    public ILockLease TakeOverSingle(ILockLease lease, LockPolicy policy)
    {
        lock (_gate)
        {
            if (HasEnded)
                return lease;

            var entry = new DeferredLease(lease, LockAccess.From(policy));
            _entries.Add(entry);
            return entry.Lend();
        }
    }

    /// <summary>
    /// Borrows a lease, or returns null if the request must acquire the lock. A deferred lease that would block that acquisition is released first.
    /// </summary>
    /// <remarks>A lease with a <c>MinHold</c> is never lent, because each request must count toward the rate limit.</remarks>
    public async ValueTask<ILockLease?> TryBorrowAsync(LockName name, LockPolicy policy)
    {
        var requested = LockAccess.From(policy);
        List<DeferredLease> conflicting;
        lock (_gate)
        {
            var candidates = _entries.FindAll(entry => entry.IsFree && entry.Lease.Name == name && entry.Access.Permits == requested.Permits);
            var reusable = candidates.Find(entry => CanLend(entry, requested));
            if (reusable is not null)
                return reusable.Lend();

            conflicting = candidates.FindAll(entry => IsReaderWriterLock(entry.Access) == IsReaderWriterLock(requested));
            _entries.RemoveAll(conflicting.Contains);
        }

        foreach (var entry in conflicting)
            await entry.RemoveUserAsync().ConfigureAwait(false);
        return null;
    }

    /// <summary>Makes the leases visible to deadlock detection until the calling <c>async</c> method returns.</summary>
    public void AddToCurrentFlow()
    {
        List<ILockLease> leases;
        lock (_gate)
            leases = _entries.ConvertAll(static entry => entry.Lease);

        // The leases share one scope, because each request of a transaction adds those of all previous requests. A flow lists its latest lease first.
        leases.Reverse();
        if (leases.Count > 0)
            FlowLeases.AddToFlow(leases);
    }

    private static bool CanLend(DeferredLease entry, LockAccess requested)
    {
        var hasMinHold = entry.Access.MinHold > TimeSpan.Zero || requested.MinHold > TimeSpan.Zero;
        return !hasMinHold && LockAccess.From(entry.Lease).Excludes(requested);
    }

    private static bool IsReaderWriterLock(LockAccess access) => access.Mode != LockMode.Exclusive;

    private bool HasEntry(Predicate<DeferredLease> matches)
    {
        lock (_gate)
            return _entries.Exists(matches);
    }

    private bool TryInherit(DeferredLease[] leases)
    {
        lock (_gate)
        {
            if (!HasEnded)
                _entries.AddRange(leases);
            return !HasEnded;
        }
    }

    /// <summary>Represents a reference-counted lease, which is released when neither the transaction nor a request uses it.</summary>
    private sealed class DeferredLease(ILockLease lease, LockAccess access)
    {
        private int _users = 1; // The transaction, and at most one request.

        public ILockLease Lease => lease;

        public LockAccess Access => access;

        public bool IsFree => Volatile.Read(ref _users) == 1;

        public SharedLease Lend()
        {
            Interlocked.Increment(ref _users);
            return new SharedLease(lease, RemoveUserAsync);
        }

        public ValueTask RemoveUserAsync()
        {
            var remainingUsers = Interlocked.Decrement(ref _users);
            return remainingUsers == 0 ? lease.DisposeAsync() : ValueTask.CompletedTask;
        }
    }
}
