namespace RedisLocking.Mongo;

/// <summary>Provides the lease helpers that the document fence and the transaction fence share.</summary>
internal static class FencedLeases
{
    /// <summary>Returns the leases of the individual locks, sorted by name.</summary>
    public static IEnumerable<ILockLease> GetSingleLeases(this ILockLease lease)
    {
        var isSingleLock = lease.Parts.Count == 0;
        if (isSingleLock)
            return [lease];

        return lease.Parts.SelectMany(GetSingleLeases).OrderBy(static single => single.Name.Value, StringComparer.Ordinal);
    }

    /// <summary>Creates the exception for a rejected write.</summary>
    /// <param name="lease">The lease of a single lock.</param>
    /// <param name="location">A description of where the newer token is stored, such as "collection 'lock_fence'".</param>
    public static LockLostException CreateRejection(this ILockLease lease, string location) => new(
        lease.Name,
        $"A write under lock '{lease.Name}' was rejected because {location} has a newer fencing token than {lease.FencingToken}, or the same token "
        + "from another lease.");
}
