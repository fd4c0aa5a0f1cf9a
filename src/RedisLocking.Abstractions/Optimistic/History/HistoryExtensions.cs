using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>Reads the history of a store, which <see cref="IStoreHistory.EnableAsync"/> switches on.</summary>
/// <remarks>
/// Revisions follow the clock of the server. So a time is also a revision: the number of microseconds since 1970. A time in
/// the future means the present state.
/// </remarks>
public static class HistoryExtensions
{
    private const int PageSize = 100;

    /// <summary>Gets an entry as it was at a revision. Returns null if it did not exist.</summary>
    /// <exception cref="HistoryCompactedException">The history does not go back so far.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    public static async ValueTask<Entry<T>?> GetAsOfAsync<T>(this IVersionedStore store, string key, long revision, CancellationToken cancellationToken = default) =>
        (await store.GetAllAsOfAsync<T>([key], revision, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Gets an entry as it was at a time, by the clock of the server. Returns null if it did not exist.</summary>
    /// <inheritdoc cref="GetAsOfAsync{T}(IVersionedStore, string, long, CancellationToken)"/>
    public static async ValueTask<Entry<T>?> GetAsOfAsync<T>(this IVersionedStore store, string key, DateTimeOffset time, CancellationToken cancellationToken = default) =>
        (await store.GetAllAsOfAsync<T>([key], time, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Gets several entries as they were at a revision, in the order of the keys. Entries that did not exist are null.</summary>
    /// <exception cref="HistoryCompactedException">The history does not go back so far.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    public static ValueTask<IReadOnlyList<Entry<T>?>> GetAllAsOfAsync<T>(this IVersionedStore store, IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
        ReadAsOfAsync<T>(store, keys, revision, isTime: false, cancellationToken);

    /// <summary>Gets several entries as they were at a time, by the clock of the server. Entries that did not exist are null.</summary>
    /// <inheritdoc cref="GetAllAsOfAsync{T}(IVersionedStore, IReadOnlyList{string}, long, CancellationToken)"/>
    public static ValueTask<IReadOnlyList<Entry<T>?>> GetAllAsOfAsync<T>(this IVersionedStore store, IReadOnlyList<string> keys, DateTimeOffset time, CancellationToken cancellationToken = default) =>
        ReadAsOfAsync<T>(store, keys, RevisionAt(time), isTime: true, cancellationToken);

    /// <summary>Lists the changes between two revisions, in the order in which they were made.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries whose changes are returned.</param>
    /// <param name="after">The changes after this revision are returned. To continue after a single change, pass its position.</param>
    /// <param name="last">The last revision whose changes are returned. Null ends with the present state.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer kept.</exception>
    /// <exception cref="UnreadableChangeException">A value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    public static IAsyncEnumerable<Change<T>> ListChangesAsync<T>(this IVersionedStore store, KeyRange range, long after, long? last = null, CancellationToken cancellationToken = default) =>
        store.ListChangesAsync<T>(range, ChangePosition.EndOf(after), last, cancellationToken);

    /// <summary>Lists the changes after a position, in the order in which they were made.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries whose changes are returned.</param>
    /// <param name="after">The <see cref="Change{T}.Position"/> of the last change that the caller has.</param>
    /// <param name="last">The last revision whose changes are returned. Null ends with the present state.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer kept.</exception>
    /// <exception cref="UnreadableChangeException">A value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    public static async IAsyncEnumerable<Change<T>> ListChangesAsync<T>(
        this IVersionedStore store, KeyRange range, ChangePosition after, long? last = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(range);
        var position = after;
        ChangePage page;
        do
        {
            var reading = store.History is IRangeHistory ranges
                ? ranges.ReadRangeChangesAsync(range, position, last ?? StoreLimits.MaxNumber, PageSize, cancellationToken)
                : store.History.ReadChangesAsync(position, last ?? StoreLimits.MaxNumber, PageSize, cancellationToken);
            page = await reading.ConfigureAwait(false);
            position = page.Position ?? (page.Changes is [.., var end] ? end.Position : position);
            foreach (var change in page.Changes.Where(change => range.Contains(change.Key)))
                yield return ToChange<T>(store, change);
        }
        while (page.HasMore);
    }

    /// <summary>
    /// Watches a range: returns its changes in the order in which they were made, and waits for more. Each change is returned
    /// once, also if the connection breaks or another server takes over.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries: <see cref="KeyRange.Key"/>, <see cref="KeyRange.Prefix"/>, <see cref="KeyRange.Group"/> or <see cref="KeyRange.All"/>.</param>
    /// <param name="after">
    /// The changes after this revision are returned. Null begins with the next change. To continue after a single change, pass its
    /// position instead, because a transaction can make several changes with one revision.
    /// </param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="HistoryCompactedException">Some of the next changes are no longer kept, or the store has lost one that the watch has returned. List the entries again.</exception>
    /// <exception cref="UnreadableChangeException">A value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer at the beginning, or refuses the watch. Later, the watch waits for an answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    public static IAsyncEnumerable<Change<T>> WatchAsync<T>(this IVersionedStore store, KeyRange range, long? after = null, CancellationToken cancellationToken = default) =>
        WatchCoreAsync<T>(store, range, after is { } revision ? ChangePosition.EndOf(revision) : null, cancellationToken);

    /// <summary>Continues a watch after the last change that the caller has handled.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries.</param>
    /// <param name="after">The <see cref="Change{T}.Position"/> of that change.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <inheritdoc cref="WatchAsync{T}(IVersionedStore, KeyRange, long?, CancellationToken)"/>
    public static IAsyncEnumerable<Change<T>> WatchAsync<T>(this IVersionedStore store, KeyRange range, ChangePosition after, CancellationToken cancellationToken = default) =>
        WatchCoreAsync<T>(store, range, after, cancellationToken);

    private static async IAsyncEnumerable<Change<T>> WatchCoreAsync<T>(
        IVersionedStore store, KeyRange range, ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(range);
        var pages = store.History is IRangeHistory ranges ? ranges.WatchRangeAsync(range, after, cancellationToken) : store.History.WatchAsync(after, cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            foreach (var change in page.Changes.Where(change => range.Contains(change.Key)))
                yield return ToChange<T>(store, change);
        }
    }

    private static Change<T> ToChange<T>(IVersionedStore store, StoredChange change)
    {
        try
        {
            return new(change.Key, change.Position, change.Entry is null ? null : JsonValues.Read<T>(change.Entry, store.SerializerOptions));
        }
        catch (JsonException unreadable)
        {
            throw new UnreadableChangeException(change, unreadable);
        }
    }

    private static long RevisionAt(DateTimeOffset time) =>
        Math.Clamp((time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond, 0, StoreLimits.MaxNumber);

    private static async ValueTask<IReadOnlyList<Entry<T>?>> ReadAsOfAsync<T>(IVersionedStore store, IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentOutOfRangeException.ThrowIfNegative(revision);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revision, StoreLimits.MaxNumber);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(keys.Count, StoreLimits.MaxOperations, nameof(keys));
        foreach (var key in keys)
            EntryKey.Checked(key, parameter: nameof(keys));
        if (keys.Count == 0)
            return [];
        var reading = isTime ? store.History.ReadAtTimeAsync(keys, revision, cancellationToken) : store.History.ReadAsync(keys, revision, cancellationToken);
        var entries = await reading.ConfigureAwait(false);
        return [.. entries.Select(entry => entry is null ? null : JsonValues.Read<T>(entry, store.SerializerOptions))];
    }
}
