using System.Runtime.CompilerServices;

namespace RedisLocking;

/// <summary>Provides extension methods for <see cref="ILockAdministration"/>.</summary>
public static class LockAdministrationExtensions
{
    /// <summary>
    /// Lists all locks whose names start with the prefix. Pages are loaded on demand during enumeration. A lock can appear twice if other
    /// locks are acquired or released during the listing.
    /// </summary>
    /// <param name="administration">The administration service.</param>
    /// <param name="prefix">The prefix of the lock names to list. No character has a special meaning. An empty string lists all locks.</param>
    /// <param name="cancellationToken">A cancellation token that stops the enumeration.</param>
    /// <exception cref="LockUnavailableException">The store did not respond.</exception>
    /// <inheritdoc cref="ILockAdministration.ListAsync" path="/remarks"/>
    public static async IAsyncEnumerable<LockInfo> ListAllAsync(
        this ILockAdministration administration, string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(administration);
        string? cursor = null;
        do
        {
            var page = await administration.ListAsync(prefix, cursor, ILockAdministration.MaxPageSize, cancellationToken).ConfigureAwait(false);
            foreach (var lockInfo in page.Locks)
                yield return lockInfo;
            cursor = page.Next;
        }
        while (cursor is not null);
    }
}
