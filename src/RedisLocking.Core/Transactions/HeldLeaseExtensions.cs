namespace RedisLocking.Transactions;

/// <summary>For requests that use a lease which they have not acquired.</summary>
internal static class HeldLeaseExtensions
{
    /// <summary>Whether the lease gives at least the access that the policy asks for.</summary>
    public static bool Serves(this ILockLease held, LockPolicy policy) => (held as IReadWriteLease)?.Mode switch
    {
        LockMode.Write => policy.Mode != LockMode.Exclusive,
        LockMode.Read => policy.Mode == LockMode.Read,
        _ => policy.Mode == LockMode.Exclusive,
    };

    /// <summary>The leases of the single locks, as their provider has granted them.</summary>
    public static IReadOnlyList<ILockLease> Singles(this ILockLease lease) => lease.Parts is { Count: > 0 } parts ? [.. parts.SelectMany(Singles)] : [lease];
}
