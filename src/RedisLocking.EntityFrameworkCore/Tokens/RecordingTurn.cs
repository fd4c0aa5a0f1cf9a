namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Lets only one context at a time record the token of a lease with autocommit. Dispose the instance after the statement.</summary>
/// <remarks>
/// Contexts that start in parallel would otherwise each write the fence row. A late write waits for the transactions that have locked the row by then, and
/// makes those that have a snapshot fail. A context that has waited for its turn finds the token recorded, and only reads the row.
/// </remarks>
internal sealed class RecordingTurn : IDisposable
{
    private readonly List<SemaphoreSlim> _entered = [];

    private RecordingTurn()
    {
    }

    /// <summary>Waits for the turn of each lock, or returns null if there are no locks.</summary>
    /// <param name="locks">The locks, sorted by name so that two callers can't deadlock.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async ValueTask<RecordingTurn?> TakeAsync(LockSet locks, CancellationToken cancellationToken)
    {
        if (locks.Count == 0)
            return null;

        var turn = new RecordingTurn();
        try
        {
            foreach (var held in locks)
            {
                await held.RecordingGate.WaitAsync(cancellationToken).ConfigureAwait(false);
                turn._entered.Add(held.RecordingGate);
            }

            return turn;
        }
        catch (OperationCanceledException)
        {
            turn.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var gate in _entered)
            gate.Release();
    }
}
