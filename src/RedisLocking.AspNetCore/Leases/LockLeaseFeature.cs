using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Leases;

/// <summary>Shows that the middleware has run for a locked endpoint, and has its lease.</summary>
internal sealed record LockLeaseFeature(LockedAttribute Locked, ILockLease? Lease) : ILockLeaseFeature
{
    /// <summary>The lease that guards a transaction, also against processes of earlier releases.</summary>
    public ILockLease? WithFormerNames { get; init; }

    /// <summary>A request can be routed again, to an error page or by a rewrite. The lock of its first endpoint does not count for the second.</summary>
    public static bool IsSetFor(LockedAttribute locked, HttpContext context) =>
        context.Features.Get<ILockLeaseFeature>() is { } feature && (feature is not LockLeaseFeature ours || ReferenceEquals(ours.Locked, locked));
}
