using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Converts the exceptions of history operations to problem details responses.</summary>
internal static class HistoryProblems
{
    public static readonly ProblemText ConflictText = new(StatusCodes.Status409Conflict, "`no-history`: the history isn't enabled.");

    public static readonly ProblemText GoneText = new(
        StatusCodes.Status410Gone,
        "`compacted`: the revision is no longer in the history, which starts at `oldestRevision`. "
        + "`lease-gone`: the lease is no longer valid, and nothing was written.");

    /// <summary>Runs a history operation.</summary>
    /// <exception cref="ProblemException">The history isn't enabled, or no longer contains the revision.</exception>
    public static async ValueTask<T> ReadAsync<T>(Func<ValueTask<T>> read)
    {
        try
        {
            return await read();
        }
        catch (HistoryCompactedException compacted)
        {
            throw new ProblemException(StatusCodes.Status410Gone, ProblemCodes.Compacted, compacted.Message, ("oldestRevision", compacted.OldestRevision));
        }
        catch (InvalidOperationException none) when (none is not ObjectDisposedException)
        {
            throw new ProblemException(
                StatusCodes.Status409Conflict, ProblemCodes.NoHistory, "The store has no history. An administrator can enable it with PUT /v1/changes.");
        }
        catch (ArgumentException apart)
        {
            // The values are in multiple hash slots of a Redis Cluster.
            throw ProblemException.BadRequest(apart);
        }
    }
}
