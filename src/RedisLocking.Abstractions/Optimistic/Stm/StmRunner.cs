namespace RedisLocking.Optimistic;

/// <summary>Runs a body until one attempt commits.</summary>
internal sealed class StmRunner(IVersionedStore store, StmOptions options)
{
    // Limits the exponent of the backoff. At this value, the delay already exceeds every allowed MaxPause.
    private const int MaxDoublings = 30;

    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(1);

    private static readonly Dictionary<StmKey, StmWrite> NoWrites = [];

    private readonly Dictionary<StmKey, int> _conflicts = [];

    public async Task<TResult> RunAsync<TResult>(Func<StmTransaction, Task<TResult>> body, CancellationToken cancellationToken)
    {
        var cache = StmCache.GetOrCreate(store);
        StmSnapshot? snapshot = null;
        var attempt = 1;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reads = new StmReads(store, cache, options.Isolation, snapshot);
            var transaction = new StmTransaction(reads, store.SerializerOptions, cancellationToken);
            var outcome = await RunAttemptAsync(body, transaction, reads, cancellationToken).ConfigureAwait(false);
            if (outcome.Committed)
                return outcome.Result!;

            snapshot = reads.HasLocalConflict ? null : reads.Snapshot;

            // A run with cached entries only replaced a read, so it doesn't count as an attempt. The next run starts with the entries that
            // the store returned when it rejected the commit.
            if (reads.HasUsedCache && !reads.HasLocalConflict)
                continue;

            foreach (var key in reads.Changed)
                _conflicts[key] = _conflicts.GetValueOrDefault(key) + 1;
            if (attempt == options.MaxAttempts)
            {
                var hottest = _conflicts.MaxBy(pair => pair.Value);
                throw new StmConflictException(attempt, hottest.Key.Name, hottest.Value);
            }

            await DelayBeforeRetryAsync(attempt, cancellationToken).ConfigureAwait(false);
            attempt++;
        }
    }

    private static async Task<(bool Committed, TResult? Result)> RunAttemptAsync<TResult>(
        Func<StmTransaction, Task<TResult>> body, StmTransaction transaction, StmReads reads, CancellationToken cancellationToken)
    {
        TResult result;
        try
        {
            result = await body(transaction).ConfigureAwait(false);
        }
        catch (Exception) when (reads.IsStale)
        {
            // The body has read an outdated entry, so it runs again regardless of the exception that it threw.
            return default;
        }
        catch (Exception failure) when (reads.IsUnconfirmed && failure is not StoreUnavailableException and not OperationCanceledException)
        {
            // An outdated cached entry might have caused the exception, so rethrow it only if the entries are current.
            var areEntriesCurrent = await reads.CommitAsync(NoWrites, leases: [], cancellationToken).ConfigureAwait(false);
            if (areEntriesCurrent)
                throw;
            return default;
        }
        finally
        {
            transaction.End();
        }

        if (reads.IsStale)
            return default;

        var committed = await reads.CommitAsync(transaction.Writes, transaction.Leases, cancellationToken).ConfigureAwait(false);
        return committed ? (true, result) : default;
    }

    private async Task DelayBeforeRetryAsync(int attempt, CancellationToken cancellationToken)
    {
        // The rejected commit has just returned the current entries, so the second attempt starts immediately. If that attempt also fails,
        // a random delay separates the competing transactions.
        if (attempt == 1)
            return;
        var doublings = Math.Min(attempt - 2, MaxDoublings);
        var backoffMilliseconds = InitialDelay.TotalMilliseconds * Math.Pow(2, doublings);
        var maxDelayMilliseconds = Math.Min(options.MaxPause.TotalMilliseconds, backoffMilliseconds);
        var delay = TimeSpan.FromMilliseconds(Random.Shared.NextDouble() * maxDelayMilliseconds);
        await Task.Delay(delay, store.TimeProvider, cancellationToken).ConfigureAwait(false);
    }
}
