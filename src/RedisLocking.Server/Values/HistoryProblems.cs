using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Converts the exceptions of history operations to problem details responses.</summary>
internal static class HistoryProblems
{
    public static readonly ProblemDescription ConflictDescription = new(StatusCodes.Status409Conflict, "`no-history`: the history isn't enabled.");

    public static readonly ProblemDescription GoneDescription = new(
        StatusCodes.Status410Gone,
        "`compacted`: the revision is no longer in the history, which starts at `oldestRevision`. "
        + "`lease-gone`: the lease is no longer valid, and nothing was written.");

    /// <summary>Runs a history operation.</summary>
    /// <exception cref="ProblemException">The history isn't enabled or no longer contains the revision, or the store rejects an argument.</exception>
    public static async ValueTask<T> RunAsync<T>(Func<ValueTask<T>> operation)
    {
        try
        {
            return await operation();
        }
        catch (HistoryCompactedException compacted)
        {
            throw new ProblemException(StatusCodes.Status410Gone, ProblemCodes.Compacted, compacted.Message, ("oldestRevision", compacted.OldestRevision));
        }
        catch (InvalidOperationException exception) when (exception is not ObjectDisposedException)
        {
            throw new ProblemException(
                StatusCodes.Status409Conflict, ProblemCodes.NoHistory, "The store has no history. An administrator can enable it with PUT /v1/changes.");
        }
        catch (ArgumentException exception)
        {
            // The values are in multiple hash slots of a Redis Cluster.
            throw ProblemException.BadRequest(exception);
        }
    }
}
