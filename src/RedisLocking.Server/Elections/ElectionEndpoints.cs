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
/// <c>/v1/elections</c>: campaigns, and reads who leads. A leadership is a lease like any other, and is renewed and released by its
/// handle. It also has a value, which its holder can change.
/// </summary>
internal static class ElectionEndpoints
{
    /// <summary>The size of a value whose characters are all escaped, and of the rest of a request.</summary>
    private const long MaxBodySize = (6 * IElection.MaxValueBytes) + LimitServices.MaxBodySize;

    public static void MapElections(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Elections");
        routes.MapPost("/elections/{**name}", CampaignAsync).WithName("campaign").RequireAuthorization(Scopes.Lock).WithMetadata(new RequestSizeLimitAttribute(MaxBodySize))
            .WithSummary("Campaigns, and returns the handle of the leadership.")
            .WithDescription(Acquiring.Description)
            .WithMetadata(Acquiring.KeyHeader, Acquiring.Location)
            .Accepts<CampaignRequest>("application/json").Produces<LeaseAnswer>(StatusCodes.Status201Created)
            .Problems(StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType, StatusCodes.Status422UnprocessableEntity);
        routes.MapGet("/elections/{**name}", FindAsync).WithName("getLeader").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the leader. With Accept: text/event-stream, also sends each change as a server-sent event: leader, or nobody.")
            .Produces<LeaderAnswer>(StatusCodes.Status200OK, "application/json", ServerSentEvents.ContentType).Problems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound);
        routes.MapPut("/leases/{lease}/value", ProclaimAsync).WithName("proclaimValue").RequireAuthorization(Scopes.Lock).WithMetadata(new RequestSizeLimitAttribute(MaxBodySize))
            .WithSummary("Changes the value of a leader. It does not renew the lease.")
            .Accepts<ProclaimRequest>("application/json").Produces(StatusCodes.Status204NoContent)
            .Problems(StatusCodes.Status400BadRequest, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType);
    }

    private static async Task<IResult> CampaignAsync(HttpContext context, RequestedLock requested, Acquiring acquiring, IOptions<ServiceOptions> options)
    {
        if (!context.User.MayUse(requested.Name.Value))
            return ServiceProblems.OtherPrefix();
        var request = await JsonRequestBody.RequireAsync(context, ElectionsJson.Default.CampaignRequest, "a JSON object with a value, and optionally with ttl, wait and owner, all as texts such as \"30s\"");
        return await acquiring.ServeAsync(context, requested.Name, request.Terms(options.Value.MaxWait));
    }

    private static async Task<IResult> FindAsync(HttpContext context, RequestedLock requested, ILockProvider locks, LeaderStream stream, BodyMemory memory)
    {
        if (!context.User.MayUse(requested.Name.Value))
            return ServiceProblems.OtherPrefix();
        context.Response.Headers.Vary = "Accept";
        if (ServerSentEvents.IsWanted(context.Request))
            return await stream.ServeAsync(context, requested.Name);
        await memory.EnterLeaderAsync(context);
        return await locks.Election(requested.Name).GetLeaderAsync(context.RequestAborted) is { } leader
            ? TypedResults.Ok(LeaderAnswer.Of(requested.Name, leader))
            : ServiceProblems.NobodyLeads();
    }

    private static async Task<IResult> ProclaimAsync(HttpContext context, string lease, ILockProvider locks, LockEvents events)
    {
        var found = LeaseEndpoints.Find(locks, lease);
        if (!context.User.MayUse(found.Name.Value))
            return ServiceProblems.OtherPrefix();
        if (found is not IDetachedLeadership leadership)
            throw ProblemException.BadRequest("The lease does not belong to an election. Only a leader has a value.");
        var request = await JsonRequestBody.RequireAsync(context, ElectionsJson.Default.ProclaimRequest, "a JSON object with a value, which is a string");
        return await leadership.ProclaimAsync(CampaignRequest.Checked(request.Value), context.RequestAborted) ? TypedResults.NoContent() : events.Gone(found);
    }
}
