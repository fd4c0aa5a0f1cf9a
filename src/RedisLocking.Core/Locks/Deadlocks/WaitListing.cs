namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>Creates the result of <see cref="ILockAdministration.ListWaitsAsync"/>.</summary>
internal static class WaitListing
{
    public static async ValueTask<IReadOnlyList<LockWait>> CreateAsync(
        IEnumerable<WaitRecord> records, TimeSpan now, ILockAdministration locks, CancellationToken cancellationToken)
    {
        var oldestWaits = records
            .OrderBy(wait => wait.Since)
            .Take(ILockAdministration.MaxPageSize)
            .ToList();
        var lookups = oldestWaits
            .Select(wait => wait.Name)
            .Distinct()
            .Select(name => locks.FindAsync(name, cancellationToken).AsTask());
        var found = await Task.WhenAll(lookups).ConfigureAwait(false);

        var holders = found.OfType<LockInfo>().ToDictionary(lockInfo => lockInfo.Name, lockInfo => lockInfo.Holders);
        return oldestWaits.ConvertAll(wait => wait.ToWait(now) with { Holders = holders.GetValueOrDefault(wait.Name, []) });
    }
}
