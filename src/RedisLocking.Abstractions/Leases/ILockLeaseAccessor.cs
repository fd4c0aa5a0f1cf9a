namespace RedisLocking;

/// <summary>
/// Provides access to the lease that the current async flow runs under. Inject it into a handler, or into a service that the handler calls,
/// to get the lease that <see cref="LockedAttribute"/> acquired.
/// </summary>
public interface ILockLeaseAccessor
{
    /// <summary>
    /// Gets the innermost lease, or null if the current async flow doesn't run under a lease. If multiple locks were acquired together, the
    /// lease represents all of them and has the name and fencing token of the first. To get the lease of a specific lock, use
    /// <see cref="Find"/>.
    /// </summary>
    ILockLease? Lease { get; }

    /// <summary>Returns the lease of the specified lock, or null if the current async flow doesn't run under that lock.</summary>
    /// <param name="name">The name of the lock.</param>
    ILockLease? Find(LockName name);
}
