namespace RedisLocking;

/// <summary>
/// Provides the lease of the current request. <c>HttpContext.Features.Get&lt;ILockLeaseFeature&gt;()</c> returns null if the endpoint has no lock.
/// </summary>
public interface ILockLeaseFeature
{
    /// <summary>
    /// Gets the lease, or null if the request runs without one. That happens if its HTTP method isn't in <see cref="LockedAttribute.Methods"/>, if a
    /// value of the lock name is missing, or if the lock store is unavailable and the policy is <see cref="WhenUnavailable.Proceed"/>.
    /// </summary>
    ILockLease? Lease { get; }
}
