using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Contention;

/// <summary>Maps <c>/v1/contention</c>, which reports the locks that callers wait for.</summary>
internal static class ContentionEndpoints
{
    private const int MaxLocks = 50;

    public static void MapContention(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/contention", GetContentionAsync).WithName("getContention").WithTags("Operators").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the locks with the longest waits.")
            .Produces<ContentionAnswer>().ProducesProblems();

    private static async Task<IResult> GetContentionAsync(
        HttpContext context, ContentionTable contention, LockSurvey survey, LockIndex index, string? prefix = null)
    {
        await survey.RefreshAsync(context.RequestAborted);
        var waiterCounts = index.WaiterCounts;
        var (since, contended) = contention.GetTopContended(MaxLocks, Includes);
        var withWaiters = waiterCounts
            .Where(pair => Includes(pair.Key))
            .OrderByDescending(pair => pair.Value)
            .Take(MaxLocks)
            .Select(pair => GetStatistics(contended, pair.Key));

        // Locks with current waiters come first, even if none of these waits has completed yet.
        var orderedLocks = withWaiters.Union(contended).Take(MaxLocks);
        var locks = orderedLocks.Select(statistics => CreateResponse(statistics, waiterCounts.GetValueOrDefault(statistics.Name)));
        return TypedResults.Ok(new ContentionAnswer(since, [.. locks]));

        bool Includes(string name)
        {
            var hasPrefix = prefix is null || name.StartsWith(prefix, StringComparison.Ordinal);
            return hasPrefix && context.User.CanAccess(name);
        }
    }

    // Returns zeros for a lock that isn't in the list.
    private static LockContention GetStatistics(IReadOnlyList<LockContention> contended, string name)
    {
        var statistics = contended.FirstOrDefault(candidate => candidate.Name == name);
        return statistics ?? new LockContention(name, Acquisitions: 0, Rejections: 0, P50: 0, P99: 0);
    }

    private static ContendedAnswer CreateResponse(LockContention statistics, int waiterCount) =>
        new(statistics.Name, statistics.Acquisitions, statistics.Rejections, statistics.P50, statistics.P99, waiterCount);
}

/// <summary>The locks with the longest waits.</summary>
/// <param name="Since">The start of the measurement period, which is five to ten minutes ago.</param>
/// <param name="Locks">The locks with current waiters, followed by the locks with the longest total wait. At most 50.</param>
internal sealed record ContentionAnswer(DateTimeOffset Since, IReadOnlyList<ContendedAnswer> Locks);

/// <summary>The wait statistics of one lock.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Grants">The number of requests that acquired the lock.</param>
/// <param name="Refusals">The number of requests that failed to acquire the lock.</param>
/// <param name="P50">The median wait, in seconds.</param>
/// <param name="P99">The 99th percentile of the waits, in seconds.</param>
/// <param name="Waiters">The current number of waiters, as in <c>/v1/locks</c>.</param>
internal sealed record ContendedAnswer(string Name, int Grants, int Refusals, double P50, double P99, int Waiters);
