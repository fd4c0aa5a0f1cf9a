namespace RedisLocking.Core.Locks;

/// <summary>Provides extension methods for requests that use a lease that they didn't acquire.</summary>
internal static class HeldLeaseExtensions
{
    /// <summary>Returns the provider's underlying leases for the individual locks.</summary>
    public static IReadOnlyList<ILockLease> Flatten(this ILockLease lease)
    {
        if (lease.Parts is not { Count: > 0 } parts)
            return [lease];

        return [.. parts.SelectMany(Flatten)];
    }

    /// <summary>
    /// Determines whether all locks of the lease are owned by the surrounding async flow or transaction, so that releasing the lease
    /// releases none of them.
    /// </summary>
    public static bool IsShared(this ILockLease lease)
    {
        if (lease is SharedLease)
            return true;

        return lease.Parts is { Count: > 0 } parts && parts.All(IsShared);
    }

    /// <inheritdoc cref="IReplaceableLease.Latest"/>
    public static ILockLease GetLatest(this ILockLease lease) => lease is IReplaceableLease replaceable ? replaceable.Latest : lease;

    /// <inheritdoc cref="IReplaceableLease.LostWithReplacements"/>
    public static CancellationToken GetLostWithReplacements(this ILockLease lease) =>
        lease is IReplaceableLease replaceable ? replaceable.LostWithReplacements : lease.Lost;
}
