namespace RedisLocking.Server.Overview;

/// <summary>Finds locks in the index, and reads their current state from the store.</summary>
internal sealed class LockOverview(ILockAdministration administration, LockSurvey survey, LockIndex index, WaitingRequests requests, TimeProvider time)
{
    /// <summary>The maximum number of searches. A search is repeated to replace locks that were released in the meantime.</summary>
    private const int MostTries = 3;

    /// <summary>Returns the result of a search, and the current state of its first locks.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    public async Task<(FoundLocks Found, IReadOnlyList<LockInfo> Locks)> FindAsync(
        LockFilter filter, IComparer<IndexedLock> order, int most, CancellationToken cancellationToken)
    {
        await survey.FreshenAsync(cancellationToken);
        for (var tries = 1; ; tries++)
        {
            var found = index.Find(filter, order, most);
            var locks = await LookAsync(found.First, cancellationToken);
            if (locks.Count == found.First.Count || tries == MostTries)
                return (found, [.. locks.OrderBy(one => IndexedLock.Of(one, time.GetUtcNow()), order)]);
        }
    }

    private async Task<List<LockInfo>> LookAsync(IReadOnlyList<IndexedLock> locks, CancellationToken cancellationToken)
    {
        var looks = locks.Select(one => administration.FindAsync(one.Name, cancellationToken).AsTask()).ToList();
        await ((Task)Task.WhenAll(looks)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (looks.Count > 0 && looks.TrueForAll(look => !look.IsCompletedSuccessfully))
            await looks[0];

        // A lock that can't be read, for example because another program wrote to its key, must not hide the others.
        var held = new List<LockInfo>();
        foreach (var (one, look) in locks.Zip(looks))
        {
            if (look.IsCompletedSuccessfully && await look is { } seen)
                held.Add(requests.Count(seen));
            else
                index.Forget(one.Name);
        }

        return held;
    }
}
