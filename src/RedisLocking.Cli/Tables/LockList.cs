using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Tables;

/// <summary>Reads all locks with a prefix, without duplicates and ordered by name.</summary>
internal static class LockList
{
    public static async Task<IReadOnlyList<LockView>> ReadAsync(ILockBackend backend, string prefix, CancellationToken cancellationToken)
    {
        var locks = new SortedDictionary<string, LockView>(StringComparer.Ordinal);
        await foreach (var lockView in backend.ListAsync(prefix, cancellationToken).ConfigureAwait(false))
            locks[lockView.Name] = lockView;
        return [.. locks.Values];
    }
}
