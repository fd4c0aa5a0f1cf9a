using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Contention;

/// <summary>Maps <c>/v1/contention</c>, which reports the locks for which callers were rejected or had to wait.</summary>
internal static class ContentionEndpoints
{
    private const int MaxLocks = 50;

    public static void MapContention(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/contention", GetContentionAsync).WithName("getContention").WithTags("Operators").RequireAuthorization(Scopes.Read)
            .WithSummary("Returns the locks for which the most requests were rejected or had to wait.")
            .Produces<ContentionAnswer>().ProducesProblems();

    private static async Task<IResult> GetContentionAsync(
        HttpContext context, ContentionTable contention, LockSurvey survey, LockIndex index, string? prefix = null)
    {
        await survey.RefreshAsync(context.RequestAborted);
        var waitersReadAt = survey.WaitersReadAt;
        var waiterCounts = index.WaiterCounts;
        var (since, contended, isComplete) = contention.GetContended(Includes, waiterCounts.ContainsKey);
        var statisticsByName = contended.ToDictionary(statistics => statistics.Name, StringComparer.Ordinal);
        var namesWithWaiters = waiterCounts
            .Where(pair => Includes(pair.Key))
            .OrderByDescending(pair => pair.Value)
            .Select(pair => pair.Key);

        // Locks with current waiters come first, even if none of these waits has completed yet.
        var names = namesWithWaiters.Union(contended.Select(statistics => statistics.Name), StringComparer.Ordinal).ToList();
        var locks = names.Take(MaxLocks).Select(name => CreateResponse(name, statisticsByName.GetValueOrDefault(name), waiterCounts.GetValueOrDefault(name)));
        return TypedResults.Ok(new ContentionAnswer(since, [.. locks]) { Count = names.Count, IsComplete = isComplete, WaitersReadAt = waitersReadAt });

        bool Includes(string name)
        {
            var hasPrefix = prefix is null || name.StartsWith(prefix, StringComparison.Ordinal);
            return hasPrefix && context.User.CanAccess(name);
        }
    }

    private static ContendedAnswer CreateResponse(string name, LockContention? statistics, int waiterCount)
    {
        statistics ??= new LockContention(name, Acquisitions: 0, Rejections: 0, Cancellations: 0, P50: 0, P99: 0);
        return new(name, statistics.Acquisitions, statistics.Rejections, statistics.P50, statistics.P99, waiterCount)
        {
            Cancellations = statistics.Cancellations,
        };
    }
}

/// <summary>The most contended locks.</summary>
/// <param name="Since">The start of the measurement period, which is five to ten minutes ago.</param>
/// <param name="Locks">The locks with current waiters, followed by the locks with the most rejections and waits. At most 50.</param>
internal sealed record ContentionAnswer(DateTimeOffset Since, IReadOnlyList<ContendedAnswer> Locks)
{
    /// <summary>The number of contended locks, including those that aren't returned.</summary>
    public int Count { get; init; }

    /// <summary>Whether the statistics cover all contended locks. It's false if 10,000 or more locks were contended in five minutes.</summary>
    public bool IsComplete { get; init; }

    /// <summary>The time when the current waiters were last read from the store, or null during the first read.</summary>
    public DateTimeOffset? WaitersReadAt { get; init; }
}

/// <summary>The wait statistics of one lock.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Grants">The number of requests that acquired the lock.</param>
/// <param name="Refusals">The number of requests that failed to acquire the lock within their wait time.</param>
/// <param name="P50">The median wait, in seconds, rounded down to two significant digits.</param>
/// <param name="P99">The 99th percentile of the waits, in seconds, rounded down to two significant digits.</param>
/// <param name="Waiters">The current number of waiters, as in <c>/v1/locks</c>.</param>
internal sealed record ContendedAnswer(string Name, int Grants, int Refusals, double P50, double P99, int Waiters)
{
    /// <summary>The number of requests whose wait was canceled, usually because the client disconnected.</summary>
    public int Cancellations { get; init; }
}
