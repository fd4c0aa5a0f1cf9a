using System.Security.Claims;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Names;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>Maps <c>/v1/waits</c>, which lists the callers that wait for a lock while they hold others.</summary>
internal static class WaitEndpoints
{
    public static void MapWaits(this IEndpointRouteBuilder api) => api.MapGet("/waits", ListAsync).WithName("listWaits")
        .WithTags("Operators").RequireAuthorization(Scopes.Read).WithMetadata(new QueryNames("prefix"))
        .WithSummary("Lists the callers that wait for a lock while they hold others.")
        .WithDescription(
            "Lists callers of the .NET library on the same Redis server, but not clients of this service. "
            + "`prefix` applies to the lock that a caller waits for.")
        .Produces<WaitsAnswer>().ProducesProblems();

    private static async Task<IResult> ListAsync(HttpContext context, WaitCache cache, string? prefix = null)
    {
        var (waits, readAt) = await cache.ReadAsync(context.RequestAborted);
        var visible = waits
            .Where(wait => wait.Name.Value.StartsWith(prefix ?? "", StringComparison.Ordinal))
            .Where(wait => context.User.CanAccess(wait.Name.Value))
            .Select(wait => CreateResponse(wait, context.User));
        return TypedResults.Ok(new WaitsAnswer([.. visible]) { IsComplete = waits.Count < ILockAdministration.MaxPageSize, ReadAt = readAt });
    }

    private static WaitAnswer CreateResponse(LockWait wait, ClaimsPrincipal caller) => new(
        wait.Name.Value,
        [.. wait.Holds.Select(name => name.Value).Where(caller.CanAccess)],
        wait.Owner,
        wait.Machine,
        wait.ProcessId,
        wait.Waited.TotalSeconds,
        HolderAnswer.From(wait.Holders));
}
