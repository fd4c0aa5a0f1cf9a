namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The administration example in docs/operations/monitoring.md.</summary>
internal static class LockInspection
{
    public static async Task<string> DescribeHolderAsync(ILockAdministration administration, int id, CancellationToken ct)
    {
        #region administration-find
        var info = await administration.FindAsync(LockName.Format($"document:{id}"), ct);
        if (info is not { Holders: [var holder, ..] })
            return "The document is available.";
        return $"{holder.Owner} has been editing it since {holder.Since:t}. Waiting: {info.Waiters}.";
        #endregion
    }
}
