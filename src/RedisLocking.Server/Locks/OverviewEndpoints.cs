using System.ComponentModel.DataAnnotations;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Names;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>Maps <c>/v1/overview</c>, which searches and sorts all held locks.</summary>
internal static class OverviewEndpoints
{
    public static void MapOverview(this IEndpointRouteBuilder api) => api.MapGet("/overview", FindAsync).WithName("searchLocks")
        .WithTags("Operators").RequireAuthorization(Scopes.Read).WithMetadata(new QueryNames("search", "prefix", "sort", "size"))
        .WithSummary("Searches, sorts and groups all held locks.")
        .WithDescription("Intended for dashboards. The state of each returned lock is read from the store, but the set of locks can be a few seconds old.")
        .Produces<OverviewAnswer>().ProducesProblems(StatusCodes.Status400BadRequest);

    private static async Task<IResult> FindAsync(
        HttpContext context,
        LockOverview overview,
        LockIndex index,
        string? search = null,
        string? prefix = null,
        [RegularExpression(LockOrder.Pattern)] string sort = LockOrder.Default,
        [Range(1, ILockAdministration.MaxPageSize)] int size = 100)
    {
        PageSize.ThrowIfOutOfRange(size, ILockAdministration.MaxPageSize);
        var order = LockOrder.Find(sort) ?? throw ProblemException.BadRequest($"sort must be {LockOrder.ValidValues}.");
        var allowedPrefixes = context.User.FindAll(CallerClaims.Prefix).Select(claim => claim.Value);
        var filter = new LockFilter(search ?? "", prefix ?? "", [.. allowedPrefixes]);
        var (result, firstLocks) = await overview.FindAsync(filter, order, size, context.RequestAborted);

        // Only the response for a single lock includes its queue.
        var locks = firstLocks.Select(info => LockAnswer.From(info with { Queue = [] }));
        var groups = result.Groups.Select(group => new GroupAnswer(group.Prefix, group.LockCount, group.Waiters));
        return TypedResults.Ok(
            new OverviewAnswer([.. locks], [.. groups], result.Count, result.Waiters, index.ReadAt, index.IsComplete) { GroupCount = result.GroupCount });
    }
}
