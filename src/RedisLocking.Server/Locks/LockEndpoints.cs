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

/// <summary>Maps <c>/v1/locks</c>, which acquires, reads and force-releases locks.</summary>
internal static class LockEndpoints
{
    private const string ExpectedBody =
        "a JSON object, optionally with minHold, ttl and wait as strings such as \"30s\", owner and mode as strings, and permits as an integer";

    public static void MapLocks(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Locks");
        routes.MapPost("/locks/{**name}", AcquireAsync).WithName("acquireLock").RequireAuthorization(Scopes.Lock)
            .WithSummary("Acquires a lock, and returns the handle of its lease.")
            .WithDescription(AcquireHandler.Description)
            .WithMetadata(AcquireHandler.KeyHeader, AcquireHandler.Location)
            .Accepts<AcquireRequest>(isOptional: true, "application/json").Produces<LeaseAnswer>(StatusCodes.Status201Created)
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge,
                StatusCodes.Status415UnsupportedMediaType, StatusCodes.Status422UnprocessableEntity);
        routes.MapDelete("/request", WithdrawAsync).WithName("withdrawRequest").RequireAuthorization(Scopes.Lock)
            .WithSummary("Withdraws an acquire or campaign request, and releases any lease that it acquired.")
            .WithDescription("Close the connection of the request first. If the request arrives within the next ten minutes, it acquires nothing.")
            .WithMetadata(new RequestHeader(IdempotencyKey.Header, "The idempotency key of the request to withdraw. Required.", IdempotencyKey.MaxLength))
            .WithMetadata(
                new ProblemDescription(StatusCodes.Status409Conflict, "`request-in-progress`: the request hasn't completed yet. Retry the withdrawal."))
            .Produces(StatusCodes.Status204NoContent).ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict);
        routes.MapGet("/locks", ListAsync).WithName("listLocks").RequireAuthorization(Scopes.Read).WithMetadata(new QueryNames("prefix", "cursor", "size"))
            .WithSummary("Lists the held locks.")
            .WithDescription("The listing is unordered. A page can be empty even if more pages follow, so continue until `next` is null.")
            .Produces<LockPageAnswer>().ProducesProblems(StatusCodes.Status400BadRequest);
        routes.MapGet("/locks/{**name}", FindAsync).WithName("getLock").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the holders of a lock.").Produces<LockAnswer>()
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound);
        routes.MapDelete("/locks/{**name}", ForceReleaseAsync).WithName("forceReleaseLock").RequireAuthorization(Scopes.Admin)
            .WithMetadata(new QueryNames("lease"))
            .WithSummary("Force-releases a lock from all of its holders. If lease is specified, that lease must be one of the holders.")
            .WithDescription("The holders' code continues to run. Only a resource that compares fencing tokens rejects their later writes.")
            .WithMetadata(
                new ProblemDescription(StatusCodes.Status409Conflict, "`request-in-progress`: the same request is in progress, or its outcome is unknown."))
            .Produces<ForcedAnswer>()
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound, StatusCodes.Status409Conflict, StatusCodes.Status410Gone);
    }

    private static async Task<IResult> AcquireAsync(HttpContext context, RequestedLock requested, AcquireHandler handler, IOptions<ServiceOptions> options)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();
        var request = await JsonRequestBody.ReadAsync(context, LocksJson.Default.AcquireRequest, ExpectedBody);
        var parameters = AcquireParameters.From(request ?? AcquireRequest.Default, options.Value.MaxWait);
        return await handler.ServeAsync(context, requested.Name, parameters);
    }

    private static Task<IResult> WithdrawAsync(HttpContext context, IdempotentAcquireHandler handler)
    {
        var key = IdempotencyKey.FromRequest(context) ?? throw ProblemException.BadRequest($"Send the {IdempotencyKey.Header} of the request to withdraw.");
        return handler.WithdrawAsync(key, context);
    }

    private static Task<IResult> ListAsync(
        HttpContext context, ILockAdministration administration, WaitingRequests requests, LockCursorProtector cursors,
        string? prefix = null, string? cursor = null, int size = 100) =>
        PagedListing.RespondAsync(size, async () =>
        {
            var storeCursor = cursors.Unprotect(cursor, context.User);
            var page = await administration.ListAsync(prefix ?? "", storeCursor, size, context.RequestAborted);
            var visible = page.Locks
                .Where(info => context.User.CanAccess(info.Name.Value))
                .Select(requests.IncludeLocalWaiters)
                .Select(LockAnswer.From);
            var nextCursor = cursors.Protect(page.Next, context.User);
            return new LockPageAnswer([.. visible], nextCursor);
        });

    private static async Task<IResult> FindAsync(HttpContext context, RequestedLock requested, ILockAdministration administration, WaitingRequests requests)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();
        var found = await administration.FindAsync(requested.Name, context.RequestAborted);
        if (found is null)
            return ServiceProblems.NotHeld();
        return TypedResults.Ok(LockAnswer.From(requests.IncludeLocalWaiters(found)));
    }

    private static async Task<IResult> ForceReleaseAsync(HttpContext context, RequestedLock requested, ForcedReleases releases, string? lease = null)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();
        var leaseId = string.IsNullOrEmpty(lease) ? null : lease;
        var forced = await releases.ForceReleaseAsync(context, requested.Name, leaseId);
        if (forced is not null)
            return TypedResults.Ok(forced);
        return leaseId is null ? ServiceProblems.NotHeld() : ServiceProblems.NotHolder();
    }
}
