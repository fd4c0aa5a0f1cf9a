namespace RedisLocking.Server.Overview;

/// <summary>Finds locks in the index, and reads their current state from the store.</summary>
internal sealed class LockOverview(ILockAdministration administration, LockSurvey survey, LockIndex index, WaitingRequests requests, TimeProvider time)
{
    /// <summary>The maximum number of searches. A search is repeated to replace locks that were released in the meantime.</summary>
    private const int MaxAttempts = 3;

    /// <summary>Returns the result of a search, and the current state of its first locks.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public async Task<(LockSearchResult Found, IReadOnlyList<LockInfo> Locks)> FindAsync(
        LockFilter filter, IComparer<IndexedLock> order, int maxCount, CancellationToken cancellationToken)
    {
        await survey.RefreshAsync(cancellationToken);
        for (var attempt = 1; ; attempt++)
        {
            var found = index.Find(filter, order, maxCount);
            var locks = await ReadCurrentAsync(found.FirstLocks, cancellationToken);
            var areAllStillHeld = locks.Count == found.FirstLocks.Count;
            if (areAllStillHeld || attempt == MaxAttempts)
            {
                // Sort again, because the current state can differ from the index.
                var sorted = locks.OrderBy(info => IndexedLock.From(info, time.GetUtcNow()), order);
                return (found, [.. sorted]);
            }
        }
    }

    /// <summary>Returns the current state of the locks. Those that are free or can't be read are omitted, and removed from the index.</summary>
    /// <exception cref="LockUnavailableException">None of the locks could be read.</exception>
    private async Task<List<LockInfo>> ReadCurrentAsync(IReadOnlyList<IndexedLock> locks, CancellationToken cancellationToken)
    {
        var reads = locks.Select(entry => administration.FindAsync(entry.Name, cancellationToken).AsTask()).ToList();
        Task allReads = Task.WhenAll(reads);
        await allReads.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var haveAllFailed = reads.Count > 0 && reads.TrueForAll(read => !read.IsCompletedSuccessfully);
        if (haveAllFailed)
            await reads[0]; // Rethrows the exception of the first read.

        // A lock that can't be read, for example because another program wrote to its key, must not hide the others.
        var held = new List<LockInfo>();
        foreach (var (entry, read) in locks.Zip(reads))
        {
            LockInfo? info = null;
            if (read.IsCompletedSuccessfully)
                info = await read;

            if (info is not null)
                held.Add(requests.IncludeLocalWaiters(info));
            else
                index.Remove(entry.Name);
        }

        return held;
    }
}
