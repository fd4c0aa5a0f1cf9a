namespace RedisLocking.Core.Locks;

/// <summary>For requests that use a lease which they have not acquired.</summary>
internal static class HeldLeaseExtensions
{
    /// <summary>The leases of the single locks, as their provider has granted them.</summary>
    public static IReadOnlyList<ILockLease> Singles(this ILockLease lease) => lease.Parts is { Count: > 0 } parts ? [.. parts.SelectMany(Singles)] : [lease];

    /// <summary>Whether the flow or a transaction holds all locks of the lease, so that its release frees none.</summary>
    public static bool IsShared(this ILockLease lease) => lease is SharedLease || (lease.Parts is { Count: > 0 } parts && parts.All(IsShared));

    /// <inheritdoc cref="IReplaceableLease.Latest"/>
    public static ILockLease Latest(this ILockLease lease) => lease is IReplaceableLease replaceable ? replaceable.Latest : lease;

    /// <inheritdoc cref="IReplaceableLease.LostWithReplacements"/>
    public static CancellationToken LostWithReplacements(this ILockLease lease) =>
        lease is IReplaceableLease replaceable ? replaceable.LostWithReplacements : lease.Lost;
}
