using RedisLocking.Core.Locks;
using RedisLocking.Core.Migration.Together;

namespace RedisLocking.Core.Migration;

/// <summary>Provides access to the details of a lease that <see cref="ILockLease"/> doesn't expose.</summary>
internal static class AdapterLeases
{
    /// <summary>Returns the lease that a RedisLocking provider created, or null if the application implements or wraps the lease.</summary>
    public static LockLease? FindProviderLease(this ILockLease lease) =>
        lease is TogetherLease together ? together.Inner.FindProviderLease() : lease as LockLease;
}
