using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Events;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Locks;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Streaming;

namespace RedisLocking.Server.Elections;

/// <summary>
/// Maps the endpoints that campaign in an election, return its leader, and change the leader's value. The leader holds a lease, which it renews and
/// releases through the lease handle like any other lease.
/// </summary>
internal static class ElectionEndpoints
{
    /// <summary>The maximum body size, which allows for a value in which every byte is escaped as six characters, plus the rest of the request.</summary>
    private const long MaxBodySize = (6 * IElection.MaxValueBytes) + LimitServices.MaxBodySize;

    public static void MapElections(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Elections");
        routes.MapPost("/elections/{**name}", CampaignAsync).WithName("campaign").RequireAuthorization(Scopes.Lock)
            .WithMetadata(new RequestSizeLimitAttribute(MaxBodySize))
            .WithSummary("Campaigns for the leadership, and returns the handle of its lease.")
            .WithDescription(AcquireHandler.Description)
            .WithMetadata(AcquireHandler.KeyHeader, AcquireHandler.Location)
            .Accepts<CampaignRequest>("application/json").Produces<LeaseAnswer>(StatusCodes.Status201Created)
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge,
                StatusCodes.Status415UnsupportedMediaType, StatusCodes.Status422UnprocessableEntity);
        routes.MapGet("/elections/{**name}", GetOrStreamLeaderAsync).WithName("getLeader").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the leader. With Accept: text/event-stream, also sends each change as a `leader` or `nobody` server-sent event.")
            .Produces<LeaderAnswer>(StatusCodes.Status200OK, "application/json", ServerSentEvents.ContentType)
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound);
        routes.MapPut("/leases/{lease}/value", ProclaimAsync).WithName("proclaimValue").RequireAuthorization(Scopes.Lock)
            .WithMetadata(new RequestSizeLimitAttribute(MaxBodySize))
            .WithSummary("Changes the value of a leader. It does not renew the lease.")
            .Accepts<ProclaimRequest>("application/json").Produces(StatusCodes.Status204NoContent)
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType);
    }

    private static async Task<IResult> CampaignAsync(HttpContext context, RequestedLock requested, AcquireHandler acquiring, IOptions<ServiceOptions> options)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();
        const string expectedBody = "a JSON object with a value, and optionally with ttl, wait and owner, all as strings such as \"30s\"";
        var request = await JsonRequestBody.ReadRequiredAsync(context, ElectionsJson.Default.CampaignRequest, expectedBody);
        return await acquiring.ServeAsync(context, requested.Name, request.ToAcquireParameters(options.Value.MaxWait));
    }

    private static async Task<IResult> GetOrStreamLeaderAsync(
        HttpContext context, RequestedLock requested, ILockProvider locks, LeaderStream stream, BodyMemory memory)
    {
        if (!context.User.CanAccess(requested.Name.Value))
            return ServiceProblems.NameNotAllowed();
        context.Response.Headers.Vary = "Accept";
        if (ServerSentEvents.IsRequested(context.Request))
            return await stream.ServeAsync(context, requested.Name);

        // The reservation is released when the request completes.
        await memory.ReserveLeaderAsync(context);
        var leader = await locks.Election(requested.Name).GetLeaderAsync(context.RequestAborted);
        return leader is null ? ServiceProblems.NoLeader() : TypedResults.Ok(LeaderAnswer.From(requested.Name, leader));
    }

    private static async Task<IResult> ProclaimAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var detachedLease = LeaseEndpoints.Attach(locks, lease);
        if (!context.User.CanAccess(detachedLease.Name.Value))
            return ServiceProblems.NameNotAllowed();
        if (detachedLease is not IDetachedLeadership leadership)
            throw ProblemException.BadRequest("The lease does not belong to an election. Only a leader has a value.");
        var request = await JsonRequestBody.ReadRequiredAsync(context, ElectionsJson.Default.ProclaimRequest, "a JSON object with a value, which is a string");
        var value = CampaignRequest.ValidateValue(request.Value);
        var isProclaimed = await leadership.ProclaimAsync(value, context.RequestAborted);
        return isProclaimed ? TypedResults.NoContent() : events.ReportAndReturnGone(detachedLease);
    }
}
