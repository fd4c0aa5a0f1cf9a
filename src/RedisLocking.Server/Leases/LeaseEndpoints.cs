using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Leases;

/// <summary><c>/v1/leases</c>: the operations with a lease's handle, on any replica.</summary>
internal static class LeaseEndpoints
{
    public static void MapLeases(this IEndpointRouteBuilder routes)
    {
        var leases = routes.MapGroup("/leases/{lease}").WithTags("Leases").RequireAuthorization(Scopes.Lock).Problems(StatusCodes.Status400BadRequest, StatusCodes.Status410Gone);
        leases.MapGet("", CheckAsync).WithName("getLease").WithSummary("Returns how long a lease lasts.").Produces<LeaseAnswer>();
        leases.MapPut("", RenewAsync).WithName("renewLease").WithSummary("Renews a lease: sets its full TTL again.")
            .WithDescription("`410` is final: stop working, because somebody else may hold the lock. After a `503`, try again until the TTL is over.")
            .Produces<LeaseAnswer>();
        leases.MapDelete("", ReleaseAsync).WithName("releaseLease").WithSummary("Releases a lease.").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> CheckAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var found = Find(locks, lease);
        if (!context.User.MayUse(found.Name.Value))
            return ServiceProblems.OtherPrefix();
        return await found.CheckAsync(context.RequestAborted) is { } left ? LeaseAnswers.Ok(found, left) : events.Gone(found);
    }

    private static async Task<IResult> RenewAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var found = Find(locks, lease);
        if (!context.User.MayUse(found.Name.Value))
            return ServiceProblems.OtherPrefix();
        return await found.RenewAsync(context.RequestAborted) ? LeaseAnswers.Ok(found, found.Ttl) : events.Gone(found);
    }

    private static async Task<IResult> ReleaseAsync(HttpContext context, string lease, ILockProvider locks, RepeatableRelease release, LockEvents events, TimeProvider time)
    {
        var found = Find(locks, lease);
        if (!context.User.MayUse(found.Name.Value))
            return ServiceProblems.OtherPrefix();
        if (!await release.ReleaseAsync(context, new LeaseHandle(lease), found))
            return events.Gone(found);
        events.ReportReleased(found, time.GetUtcNow());
        return TypedResults.NoContent();
    }

    /// <summary>The lease of a handle.</summary>
    /// <param name="locks">The locks.</param>
    /// <param name="lease">The handle.</param>
    /// <param name="mistake">The message if the handle is invalid. It names the place of the handle.</param>
    /// <exception cref="ProblemException">The handle is invalid.</exception>
    public static IDetachedLease Find(ILockProvider locks, string lease, string mistake = "The path does not end with the handle of a lease.")
    {
        try
        {
            return LeaseHandle.TryParse(lease, null, out var handle) ? locks.Attach(handle) : throw Unreadable(mistake);
        }
        catch (ArgumentException)
        {
            throw Unreadable(mistake);
        }
    }

    private static ProblemException Unreadable(string mistake) => ProblemException.BadRequest($"{mistake} It may have been truncated or changed.");
}
