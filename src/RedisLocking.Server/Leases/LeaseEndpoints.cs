using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Leases;

/// <summary>Maps <c>/v1/leases</c>, the operations on a lease handle. Any service instance can process them.</summary>
internal static class LeaseEndpoints
{
    public static void MapLeases(this IEndpointRouteBuilder routes)
    {
        var leases = routes.MapGroup("/leases/{lease}").WithTags("Leases").RequireAuthorization(Scopes.Lock)
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status410Gone);
        leases.MapGet("", CheckAsync).WithName("getLease").WithSummary("Returns the remaining time of a lease.").Produces<LeaseAnswer>();
        leases.MapPut("", RenewAsync).WithName("renewLease").WithSummary("Renews a lease, which resets its TTL.")
            .WithDescription("A `410` is final: stop the work, because another caller might hold the lock. After a `503`, retry until the TTL has elapsed.")
            .WithMetadata(RateLimitExemptions.ForHolders).Produces<LeaseAnswer>();
        leases.MapDelete("", ReleaseAsync).WithName("releaseLease").WithSummary("Releases a lease.")
            .WithMetadata(RateLimitExemptions.ForHolders).Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> CheckAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var detachedLease = Attach(locks, lease);
        if (!context.User.CanAccess(detachedLease.Name.Value))
            return ServiceProblems.NameNotAllowed();
        var remaining = await detachedLease.CheckAsync(context.RequestAborted);
        return remaining is null ? events.ReportAndReturnGone(detachedLease) : LeaseResponses.Ok(detachedLease, remaining.Value);
    }

    private static async Task<IResult> RenewAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var detachedLease = Attach(locks, lease);
        if (!context.User.CanAccess(detachedLease.Name.Value))
            return ServiceProblems.NameNotAllowed();
        var isRenewed = await detachedLease.RenewAsync(context.RequestAborted);
        return isRenewed ? LeaseResponses.Ok(detachedLease, detachedLease.Ttl) : events.ReportAndReturnGone(detachedLease);
    }

    private static async Task<IResult> ReleaseAsync(
        HttpContext context, string lease, ILockProvider locks, IdempotentRelease release, LockEvents events, TimeProvider time)
    {
        var detachedLease = Attach(locks, lease);
        if (!context.User.CanAccess(detachedLease.Name.Value))
            return ServiceProblems.NameNotAllowed();
        var wasHeld = await release.ReleaseAsync(context, new LeaseHandle(lease), detachedLease);
        if (!wasHeld)
            return events.ReportAndReturnGone(detachedLease);
        events.ReportReleased(detachedLease, time.GetUtcNow());
        return TypedResults.NoContent();
    }

    /// <summary>Returns the lease that a handle refers to.</summary>
    /// <param name="locks">The locks.</param>
    /// <param name="lease">The handle.</param>
    /// <param name="errorMessage">The error message for an invalid handle, which specifies where the request contains the handle.</param>
    /// <exception cref="ProblemException">The handle is invalid.</exception>
    public static IDetachedLease Attach(ILockProvider locks, string lease, string errorMessage = "The path does not end with the handle of a lease.") =>
        TryAttach(locks, lease) ?? throw ProblemException.BadRequest($"{errorMessage} It might have been truncated or modified.");

    /// <summary>Returns the lease that a handle refers to, or null if the handle is malformed.</summary>
    public static IDetachedLease? TryAttach(ILockProvider locks, string lease)
    {
        try
        {
            return LeaseHandle.TryParse(lease, provider: null, out var handle) ? locks.Attach(handle) : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
