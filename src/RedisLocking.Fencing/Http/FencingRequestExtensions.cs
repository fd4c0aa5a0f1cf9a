using RedisLocking.Http;

namespace RedisLocking;

/// <summary>Provides an extension method that selects the lease whose fencing token an HTTP request carries.</summary>
public static class FencingRequestExtensions
{
    /// <summary>
    /// Makes <see cref="FencingTokenHandler"/> send the fencing token of this lease instead of the current async flow's lease. Use it for a lease that you
    /// acquired in code, or to select one of multiple locks.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="lease">The lease.</param>
    /// <returns>The request.</returns>
    public static HttpRequestMessage SendUnder(this HttpRequestMessage request, ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(lease);
        request.Options.Set(RequestLease.Key, lease);
        return request;
    }
}
