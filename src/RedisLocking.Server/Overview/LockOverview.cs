using RedisLocking.Scripting;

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
                // The reads have updated the index. Search again if that changed the totals, so that they agree with the returned locks.
                var areTotalsCurrent = areAllStillHeld && locks.Select(info => info.Waiters).SequenceEqual(found.FirstLocks.Select(entry => entry.Waiters));
                if (!areTotalsCurrent)
                    found = index.Find(filter, order, maxCount);

                // Sort again, because the current state can differ from the index.
                var sorted = locks.OrderBy(info => IndexedLock.From(info, time.GetUtcNow()), order);
                return (found, [.. sorted]);
            }
        }
    }

    /// <summary>Returns the current state of the locks, and updates the index with it. Locks that are free or have invalid data are omitted.</summary>
    /// <exception cref="LockUnavailableException">The store didn't respond.</exception>
    private async Task<List<LockInfo>> ReadCurrentAsync(IReadOnlyList<IndexedLock> locks, CancellationToken cancellationToken)
    {
        var infos = await Task.WhenAll(locks.Select(entry => FindValidAsync(entry.Name, cancellationToken)));
        var held = new List<LockInfo>();
        foreach (var (entry, info) in locks.Zip(infos))
        {
            if (info is null)
            {
                index.Remove(entry.Name);
                continue;
            }

            var current = requests.IncludeLocalWaiters(info);
            index.Update(current);
            held.Add(current);
        }

        return held;
    }

    private async Task<LockInfo?> FindValidAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await administration.FindAsync(name, cancellationToken);
        }
        catch (LockUnavailableException failure) when (failure.InnerException is StoreFailure { LockProblem: not null })
        {
            // Another program wrote to this lock's key, which must not hide the other locks.
            return null;
        }
    }
}
