namespace RedisLocking.Optimistic;

/// <summary>
/// Runs the body (the application's delegate) of a software transactional memory (STM) transaction, and retries it after each conflict until it commits or
/// reaches the attempt limit.
/// </summary>
internal sealed class StmRunner(IVersionedStore store, StmOptions options)
{
    // Limits the exponent of the backoff. At this value, the delay already exceeds every allowed MaxPause.
    private const int MaxDoublings = 30;

    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(1);

    private static readonly Dictionary<StmKey, StmWrite> NoWrites = [];

    private readonly Dictionary<StmKey, int> _conflictCounts = [];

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
            if (outcome.IsCommitted)
                return outcome.Result!;

            // After a conflict with another transaction in this process, the cache has newer entries than this attempt, so start with the cache.
            snapshot = reads.HasLocalConflict ? null : reads.Snapshot;

            // A run that started with cached entries and that the store rejected doesn't count as an attempt, because it only took the place of
            // the initial read. The next run starts with the current entries that the store returned.
            if (reads.HasUsedCache && !reads.HasLocalConflict)
                continue;

            foreach (var key in reads.Changed)
                _conflictCounts[key] = _conflictCounts.GetValueOrDefault(key) + 1;
            if (attempt == options.MaxAttempts)
            {
                var hottest = _conflictCounts.MaxBy(pair => pair.Value);
                throw new StmConflictException(attempt, hottest.Key.Name, hottest.Value);
            }

            await DelayBeforeRetryAsync(attempt, cancellationToken).ConfigureAwait(false);
            attempt++;
        }
    }

    private static async Task<AttemptOutcome<TResult>> RunAttemptAsync<TResult>(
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
            return AttemptOutcome<TResult>.NotCommitted;
        }
        catch (Exception failure) when (reads.IsUnconfirmed && failure is not StoreUnavailableException and not OperationCanceledException)
        {
            // The body used cached entries that the store hasn't confirmed. An outdated entry might have caused the exception, so rethrow it only if the
            // entries are current.
            var areEntriesCurrent = await reads.CommitAsync(NoWrites, leases: [], cancellationToken).ConfigureAwait(false);
            if (areEntriesCurrent)
                throw;
            return AttemptOutcome<TResult>.NotCommitted;
        }
        finally
        {
            transaction.End();
        }

        if (reads.IsStale)
            return AttemptOutcome<TResult>.NotCommitted;

        var committed = await reads.CommitAsync(transaction.Writes, transaction.Leases, cancellationToken).ConfigureAwait(false);
        return committed ? new AttemptOutcome<TResult>(IsCommitted: true, result) : AttemptOutcome<TResult>.NotCommitted;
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

    private readonly record struct AttemptOutcome<TResult>(bool IsCommitted, TResult? Result)
    {
        public static AttemptOutcome<TResult> NotCommitted => default;
    }
}
