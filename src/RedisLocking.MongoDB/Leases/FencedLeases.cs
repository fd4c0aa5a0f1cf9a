namespace RedisLocking.Mongo;

/// <summary>What the fence of a document and the fence of a transaction have in common.</summary>
internal static class FencedLeases
{
    /// <summary>The leases of the single locks, in the order of their names.</summary>
    public static IEnumerable<ILockLease> Singles(this ILockLease lease) =>
        lease.Parts.Count == 0 ? [lease] : lease.Parts.SelectMany(Singles).OrderBy(static single => single.Name.Value, StringComparer.Ordinal);

    /// <param name="lease">The lease of a single lock.</param>
    /// <param name="witness">What has the later token, such as "collection 'lock_fence'".</param>
    public static LockLostException Refusal(this ILockLease lease, string witness) => new(
        lease.Name,
        $"A write under lock '{lease.Name}' was refused: according to {witness}, a lease with a later token than {lease.FencingToken}, or another lease with the same token, has written.");
}
