using Microsoft.Extensions.Options;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Names;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary><c>/v1/locks</c>: takes locks, reads them, and takes them away from their holders.</summary>
internal static class LockEndpoints
{
    private const string Allowed = "a JSON object, optionally with minHold, ttl and wait as texts such as \"30s\", owner and mode as texts, and permits as a whole number";

    public static void MapLocks(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Locks");
        routes.MapPost("/locks/{**name}", AcquireAsync).WithName("acquireLock").RequireAuthorization(Scopes.Lock)
            .WithSummary("Takes a lock, and returns the handle of its lease.")
            .WithDescription(Acquiring.Description)
            .WithMetadata(Acquiring.KeyHeader, Acquiring.Location)
            .Accepts<AcquireRequest>(isOptional: true, "application/json").Produces<LeaseAnswer>(StatusCodes.Status201Created)
            .Problems(StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType, StatusCodes.Status422UnprocessableEntity);
        routes.MapDelete("/request", WithdrawAsync).WithName("withdrawRequest").RequireAuthorization(Scopes.Lock)
            .WithSummary("Withdraws a request for a lock or a campaign, and frees what it was granted.")
            .WithDescription("Close the connection of the request first. If the request arrives within the next ten minutes, it takes nothing.")
            .WithMetadata(new RequestHeader(IdempotencyKey.Header, "The key of the request. It is required.", IdempotencyKey.MaxLength))
            .WithMetadata(new ProblemText(StatusCodes.Status409Conflict, "`request-in-progress`: the request has not ended yet. Send the withdrawal again."))
            .Produces(StatusCodes.Status204NoContent).Problems(StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict);
        routes.MapGet("/locks", ListAsync).WithName("listLocks").RequireAuthorization(Scopes.Read).WithMetadata(new QueryNames("prefix", "cursor", "size"))
            .WithSummary("Lists the held locks.")
            .WithDescription("The listing has no order. A page may be empty although more follow: go on until `next` is null.")
            .Produces<LockPageAnswer>().Problems(StatusCodes.Status400BadRequest);
        routes.MapGet("/locks/{**name}", FindAsync).WithName("getLock").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the holders of a lock.").Produces<LockAnswer>().Problems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound);
        routes.MapDelete("/locks/{**name}", ForceAsync).WithName("forceReleaseLock").RequireAuthorization(Scopes.Admin)
            .WithMetadata(new QueryNames("lease"))
            .WithSummary("Takes a lock away from all of its holders. With lease, only if that lease is one of them.")
            .WithDescription("The code of the holders goes on. Only a resource that compares fencing tokens refuses their later writes.")
            .Produces<ForcedAnswer>()
            .Problems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound, StatusCodes.Status409Conflict, StatusCodes.Status410Gone);
    }

    private static async Task<IResult> AcquireAsync(HttpContext context, RequestedLock requested, Acquiring acquiring, IOptions<ServiceOptions> options)
    {
        if (!context.User.MayUse(requested.Name.Value))
            return ServiceProblems.OtherPrefix();
        var request = await JsonRequestBody.ReadAsync(context, LocksJson.Default.AcquireRequest, Allowed) ?? AcquireRequest.Nothing;
        return await acquiring.ServeAsync(context, requested.Name, AcquireTerms.Of(request, options.Value.MaxWait));
    }

    private static Task<IResult> WithdrawAsync(HttpContext context, IdempotentAcquires acquires) =>
        acquires.WithdrawAsync(IdempotencyKey.Of(context) ?? throw ProblemException.BadRequest($"Send the {IdempotencyKey.Header} of the request."), context);

    private static async Task<IResult> ListAsync(
        HttpContext context, ILockAdministration administration, WaitingRequests requests, LockCursorProtector cursors,
        string? prefix = null, string? cursor = null, int size = 100)
    {
        if (size is < 1 or > ILockAdministration.MaxPageSize)
            throw ProblemException.BadRequest($"size must be from 1 to {ILockAdministration.MaxPageSize}; it is {size}.");
        try
        {
            var page = await administration.ListAsync(prefix ?? "", cursors.Unprotect(cursor, context.User), size, context.RequestAborted);
            var visible = page.Locks.Where(info => context.User.MayUse(info.Name.Value)).Select(requests.Count).Select(LockAnswer.Of);
            return TypedResults.Ok(new LockPageAnswer([.. visible], cursors.Protect(page.Next, context.User)));
        }
        catch (ArgumentException)
        {
            throw ProblemException.BadRequest("cursor must come from an earlier page. List again from the beginning.");
        }
    }

    private static async Task<IResult> FindAsync(HttpContext context, RequestedLock requested, ILockAdministration administration, WaitingRequests requests)
    {
        if (!context.User.MayUse(requested.Name.Value))
            return ServiceProblems.OtherPrefix();
        return await administration.FindAsync(requested.Name, context.RequestAborted) is { } found
            ? TypedResults.Ok(LockAnswer.Of(requests.Count(found)))
            : ServiceProblems.NotHeld();
    }

    private static async Task<IResult> ForceAsync(HttpContext context, RequestedLock requested, ForcedReleases releases, string? lease = null)
    {
        if (!context.User.MayUse(requested.Name.Value))
            return ServiceProblems.OtherPrefix();
        if (await releases.ForceAsync(context, requested.Name, string.IsNullOrEmpty(lease) ? null : lease) is { } forced)
            return TypedResults.Ok(forced);
        return string.IsNullOrEmpty(lease) ? ServiceProblems.NotHeld() : ServiceProblems.OtherHolder();
    }
}
