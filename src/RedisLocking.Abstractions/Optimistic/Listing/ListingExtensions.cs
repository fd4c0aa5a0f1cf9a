using System.Runtime.CompilerServices;

namespace RedisLocking.Optimistic;

/// <summary>Provides extension methods that list and count entries.</summary>
/// <remarks>
/// The first listing builds an index of the keys, and its duration depends on the number of keys on the server. The cost of later listings
/// depends only on the entries that are returned.
/// </remarks>
public static class ListingExtensions
{
    /// <summary>Reads a page of the entries of a range, in the order of the UTF-8 bytes of their keys.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries: <c>KeyRange.Prefix("order:")</c>, <see cref="KeyRange.Group"/> or <see cref="KeyRange.All"/>.</param>
    /// <param name="after">The <see cref="EntryPage{T}.Next"/> value of the previous page. If null, the page starts with the first entry.</param>
    /// <param name="limit">The maximum number of entries: 1 to 1,000. A page is also limited to about 1 MB of values.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait.</param>
    /// <remarks>
    /// In Redis, a page contains at most 250 entries, so that other clients aren't delayed.
    /// </remarks>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The key is not in the range, or the range is in multiple hash slots of a Redis Cluster.</exception>
    public static async ValueTask<EntryPage<T>> ListAsync<T>(
        this IVersionedStore store, KeyRange range, string? after = null, int limit = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        var reply = await store.ReadRangeAsync(new RangeRequest(range, after, limit), cancellationToken).ConfigureAwait(false);
        var entries = reply.Entries.Select(entry => JsonValues.Read<T>(entry, store.SerializerOptions));
        var hasNextPage = reply.HasMore && reply.Entries.Count > 0;
        var next = hasNextPage ? reply.Entries[^1].Key : null;
        return new EntryPage<T>([.. entries], reply.Count, next, reply.Revision);
    }

    /// <summary>
    /// Reads all entries of a range, one page at a time. Pages are read at different times, so concurrent changes might not be included. An
    /// entry that exists throughout the enumeration is returned exactly once.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The range is in multiple hash slots of a Redis Cluster.</exception>
    public static async IAsyncEnumerable<Entry<T>> ListAllAsync<T>(
        this IVersionedStore store, KeyRange range, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        string? after = null;
        do
        {
            var page = await store.ListAsync<T>(range, after, cancellationToken: cancellationToken).ConfigureAwait(false);
            foreach (var entry in page.Entries)
                yield return entry;
            after = page.Next;
        }
        while (after is not null);
    }

    /// <summary>Counts the entries of a range.</summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The range is in multiple hash slots of a Redis Cluster.</exception>
    public static async ValueTask<long> CountAsync(this IVersionedStore store, KeyRange range, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        var reply = await store.ReadRangeAsync(new RangeRequest(range, after: null, limit: 0), cancellationToken).ConfigureAwait(false);
        return reply.Count;
    }
}
