namespace RedisLocking.Optimistic;

/// <summary>Provides an extension method that makes a transaction conditional on a lock.</summary>
public static class LeaseComparison
{
    /// <summary>
    /// Creates a condition that the lease holds its lock when the transaction is executed. The condition fails if the lease is lost or
    /// released. After this call, the lock passes to the next waiter only through the store, even if the waiter is in this process.
    /// </summary>
    /// <param name="lease">
    /// A lease of any lock type on the same Redis server as the store. Only a mutex lease or a write lease guarantees that no other caller
    /// holds the lock. In a Redis Cluster, the lock and the entries must be in the same hash slot, so the entries must use the lock name as
    /// their <c>{tag}</c>.
    /// </param>
    /// <exception cref="ArgumentException">The lease represents multiple locks. Compare each of its <see cref="ILockLease.Parts"/>.</exception>
    public static Comparison IsHeld(this ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        // A lease with exactly one part, such as a shared lease (LeaseOptions.ShareHeld), only wraps that part.
        if (lease.Parts is [var wrappedLease])
            return wrappedLease.IsHeld();
        return lease.Parts.Count == 0
            ? Comparison.FromLease(lease)
            : throw new ArgumentException(
                $"The lease of '{lease.Name}' represents {lease.Parts.Count} locks. Compare each of its {nameof(ILockLease.Parts)}.", nameof(lease));
    }
}
