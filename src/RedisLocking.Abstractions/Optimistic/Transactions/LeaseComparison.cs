namespace RedisLocking.Optimistic;

/// <summary>Makes a transaction depend on a lock.</summary>
public static class LeaseComparison
{
    /// <summary>
    /// The condition that the lease holds its lock when the transaction is executed. A lost or released lease does not
    /// hold it. After this call, the lock passes to the next waiter only through the store, even if the waiter is in this
    /// process.
    /// </summary>
    /// <param name="lease">
    /// A lease of any kind on the same server as the store. While a writer or the holder of a mutex has it, nobody else
    /// holds the lock. In a Redis Cluster, the lock and the entries must be in the same hash slot, so the entries need the
    /// lock's name as their <c>{tag}</c>.
    /// </param>
    /// <exception cref="ArgumentException">The lease stands for several locks. Compare each of its <see cref="ILockLease.Parts"/>.</exception>
    public static Comparison IsHeld(this ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(lease);
        if (lease.Parts is [var shared])
            return shared.IsHeld();
        return lease.Parts.Count == 0
            ? Comparison.OfLease(lease)
            : throw new ArgumentException($"The lease of '{lease.Name}' stands for {lease.Parts.Count} locks: compare each of its {nameof(ILockLease.Parts)}.", nameof(lease));
    }
}
