using RedisLocking.Optimistic;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Reads the history of the store, whose refusals become responses.</summary>
internal static class HistoryProblems
{
    public static readonly ProblemText ConflictText = new(StatusCodes.Status409Conflict, "`no-history`: the store keeps no history.");

    public static readonly ProblemText GoneText = new(
        StatusCodes.Status410Gone, "`compacted`: the history does not go back so far. `oldestRevision` is where it begins. `lease-gone`: the lease has ended, and nothing was written.");

    /// <exception cref="ProblemException">The store has no history, or it does not go back so far.</exception>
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
            throw new ProblemException(StatusCodes.Status409Conflict, ProblemCodes.NoHistory, "The store has no history. An administrator can begin it with PUT /v1/changes.");
        }
        catch (ArgumentException apart)
        {
            // The values are in several hash slots of a Cluster.
            throw ProblemException.BadRequest(apart);
        }
    }
}
