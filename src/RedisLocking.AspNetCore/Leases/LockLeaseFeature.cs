using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Leases;

/// <summary>Shows that the middleware has run for a locked endpoint, and has its lease.</summary>
internal class LockLeaseFeature(LockedAttribute locked) : ILockLeaseFeature
{
    private readonly LockedAttribute _locked = locked;

    public ILockLease? Lease { get; protected set; }

    /// <summary>The lease that guards a transaction, also against processes of earlier releases.</summary>
    public virtual ILockLease? WithFormerNames => Lease;

    /// <summary>Whether the request can still take a lock after binding.</summary>
    public bool MayGetLease { get; protected set; }

    /// <summary>A request can be routed again, to an error page or by a rewrite. The lock of its first endpoint does not count for the second.</summary>
    public static bool IsSetFor(LockedAttribute locked, HttpContext context) =>
        context.Features.Get<ILockLeaseFeature>() is { } feature && (feature is not LockLeaseFeature ours || ReferenceEquals(ours._locked, locked));
}
