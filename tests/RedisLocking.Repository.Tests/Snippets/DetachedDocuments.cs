namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The words of docs/administration.md.</summary>
internal static class DetachedDocuments
{
    public static async Task<string> LookAsync(ILockAdministration administration, int id, TimeProvider clock, CancellationToken ct)
    {
        #region administration-find
        var seen = await administration.FindAsync(LockName.Format($"document:{id}"), ct);
        if (seen is not { Holders: [var holder, ..] })
            return "Nobody is editing it.";
        return $"{holder.Owner} has been editing it for {clock.GetUtcNow() - holder.Since:mm\\:ss}; {seen.Waiters} wait.";
        #endregion
    }

    public static async Task TakeOverAsync(ILockAdministration administration, LockName name, Action<string> tell, CancellationToken ct)
    {
        #region administration-force
        if (await administration.ForceReleaseAsync(name, ct) is { } forced)
            tell($"Taken from {string.Join(", ", forced.Holders.Select(holder => holder.Owner))}; tokens below {forced.FencingToken} are outdated.");
        #endregion
    }
}
