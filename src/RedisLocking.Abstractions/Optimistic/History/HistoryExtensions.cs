using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>
/// Provides extension methods that read the history of a store. To enable the history, call <see cref="IStoreHistory.EnableAsync"/>.
/// </summary>
/// <remarks>
/// <para>
/// Revisions are based on the server's clock, so a time can be used as a revision by converting it to Unix time in microseconds. A time in
/// the future refers to the current state.
/// </para>
/// <para>
/// The store deletes an expired entry only when a later call detects the expiration. If you read by time, an entry that had a TTL is absent from
/// its expiration time onward. If you read by revision, or if the entry was bound to a lease, the history contains the entry until it was deleted.
/// </para>
/// </remarks>
public static class HistoryExtensions
{
    private const int PageSize = 100;

    /// <summary>Gets an entry as it was at a revision, or null if it did not exist.</summary>
    /// <exception cref="HistoryCompactedException">The history no longer contains the requested revision.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public static async ValueTask<Entry<T>?> GetAsOfAsync<T>(
        this IVersionedStore store, string key, long revision, CancellationToken cancellationToken = default)
    {
        var entries = await store.GetAllAsOfAsync<T>([key], revision, cancellationToken).ConfigureAwait(false);
        return entries[0];
    }

    /// <summary>Gets an entry as it was at the specified time on the server's clock, or null if it didn't exist.</summary>
    /// <inheritdoc cref="GetAsOfAsync{T}(IVersionedStore, string, long, CancellationToken)"/>
    public static async ValueTask<Entry<T>?> GetAsOfAsync<T>(
        this IVersionedStore store, string key, DateTimeOffset time, CancellationToken cancellationToken = default)
    {
        var entries = await store.GetAllAsOfAsync<T>([key], time, cancellationToken).ConfigureAwait(false);
        return entries[0];
    }

    /// <summary>Gets multiple entries as they were at a revision, in the order of the keys. Entries that did not exist are null.</summary>
    /// <exception cref="HistoryCompactedException">The history no longer contains the requested revision.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public static ValueTask<IReadOnlyList<Entry<T>?>> GetAllAsOfAsync<T>(
        this IVersionedStore store, IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default) =>
        ReadAsOfAsync<T>(store, keys, revision, isTime: false, cancellationToken);

    /// <summary>Gets multiple entries as they were at a time, according to the server's clock. Entries that did not exist are null.</summary>
    /// <inheritdoc cref="GetAllAsOfAsync{T}(IVersionedStore, IReadOnlyList{string}, long, CancellationToken)"/>
    public static ValueTask<IReadOnlyList<Entry<T>?>> GetAllAsOfAsync<T>(
        this IVersionedStore store, IReadOnlyList<string> keys, DateTimeOffset time, CancellationToken cancellationToken = default) =>
        ReadAsOfAsync<T>(store, keys, ToRevision(time), isTime: true, cancellationToken);

    /// <summary>Lists the changes between two revisions, in the order in which they were made.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries whose changes are returned.</param>
    /// <param name="after">
    /// The revision after which changes are returned. To continue after a specific change, use the overload that takes its position.
    /// </param>
    /// <param name="last">The last revision whose changes are returned. If null, all changes up to the current revision are returned.</param>
    /// <param name="cancellationToken">A cancellation token that stops the enumeration.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer retained.</exception>
    /// <exception cref="UnreadableChangeException">A value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public static IAsyncEnumerable<Change<T>> ListChangesAsync<T>(
        this IVersionedStore store, KeyRange range, long after, long? last = null, CancellationToken cancellationToken = default) =>
        store.ListChangesAsync<T>(range, ChangePosition.EndOf(after), last, cancellationToken);

    /// <summary>Lists the changes after a position, in the order in which they were made.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries whose changes are returned.</param>
    /// <param name="after">The <see cref="Change{T}.Position"/> of the last change that the caller has received.</param>
    /// <param name="last">The last revision whose changes are returned. If null, all changes up to the current revision are returned.</param>
    /// <param name="cancellationToken">A cancellation token that stops the enumeration.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer retained.</exception>
    /// <exception cref="UnreadableChangeException">A value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public static async IAsyncEnumerable<Change<T>> ListChangesAsync<T>(
        this IVersionedStore store,
        KeyRange range,
        ChangePosition after,
        long? last = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(range);
        var lastRevision = last ?? StoreLimits.MaxNumber;
        var position = after;
        ChangePage page;
        do
        {
            var readTask = store.History is IRangeHistory rangeHistory
                ? rangeHistory.ReadRangeChangesAsync(range, position, lastRevision, PageSize, cancellationToken)
                : store.History.ReadChangesAsync(position, lastRevision, PageSize, cancellationToken);
            page = await readTask.ConfigureAwait(false);
            // Only an IRangeHistory is required to report where a page ends. Without that position, continue after the last change.
            if (page.Position is { } pageEnd)
                position = pageEnd;
            else if (page.Changes is [.., var lastChange])
                position = lastChange.Position;

            foreach (var change in page.Changes.Where(change => range.Contains(change.Key)))
                yield return ToChange<T>(store, change);
        }
        while (page.HasMore);
    }

    /// <summary>
    /// Returns the changes to a range in the order in which they were made, and waits for more. Each change is returned once, even after a
    /// connection failure or a failover.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="range">
    /// The entries: <see cref="KeyRange.Key"/>, <see cref="KeyRange.Prefix"/>, <see cref="KeyRange.Group"/> or <see cref="KeyRange.All"/>.
    /// </param>
    /// <param name="after">
    /// The revision after which changes are returned. If null, the watch starts with the next change. To continue after a specific change,
    /// pass its position instead, because a transaction can make multiple changes with the same revision.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that stops the watch.</param>
    /// <remarks>
    /// A slow consumer doesn't delay other watches. Up to 4 MB of changes are buffered for it, and the rest are read from Redis on demand. A
    /// lost pub/sub message, or a client with a <c>channelPrefix</c>, delays a change by up to a second.
    /// </remarks>
    /// <exception cref="HistoryCompactedException">
    /// Some of the unread changes are no longer retained, or the store has lost a change that the watch has returned. List the entries
    /// again.
    /// </exception>
    /// <exception cref="UnreadableChangeException">A value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="StoreUnavailableException">
    /// The store did not respond when the watch started, or it rejected the watch. During a later outage, the watch waits until the store is available.
    /// </exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    public static IAsyncEnumerable<Change<T>> WatchAsync<T>(
        this IVersionedStore store, KeyRange range, long? after = null, CancellationToken cancellationToken = default) =>
        WatchCoreAsync<T>(store, range, after is { } revision ? ChangePosition.EndOf(revision) : null, cancellationToken);

    /// <summary>Continues a watch after the last change that the caller has handled.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The entries.</param>
    /// <param name="after">The <see cref="Change{T}.Position"/> of that change.</param>
    /// <param name="cancellationToken">A cancellation token that stops the watch.</param>
    /// <inheritdoc cref="WatchAsync{T}(IVersionedStore, KeyRange, long?, CancellationToken)"/>
    public static IAsyncEnumerable<Change<T>> WatchAsync<T>(
        this IVersionedStore store, KeyRange range, ChangePosition after, CancellationToken cancellationToken = default) =>
        WatchCoreAsync<T>(store, range, after, cancellationToken);

    private static async IAsyncEnumerable<Change<T>> WatchCoreAsync<T>(
        IVersionedStore store, KeyRange range, ChangePosition? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(range);
        var pages = store.History is IRangeHistory rangeHistory
            ? rangeHistory.WatchRangeAsync(range, after, cancellationToken)
            : store.History.WatchAsync(after, cancellationToken);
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
            return new(change.Key, change.Position, JsonValues.ReadOrNull<T>(change.Entry, store.SerializerOptions));
        }
        catch (JsonException exception)
        {
            throw new UnreadableChangeException(change, exception);
        }
    }

    private static long ToRevision(DateTimeOffset time) =>
        Math.Clamp((time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond, 0, StoreLimits.MaxNumber);

    // If isTime is true, the revision is a time in Unix microseconds, and entries that had expired by that time are absent.
    private static async ValueTask<IReadOnlyList<Entry<T>?>> ReadAsOfAsync<T>(
        IVersionedStore store, IReadOnlyList<string> keys, long revision, bool isTime, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentOutOfRangeException.ThrowIfNegative(revision);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revision, StoreLimits.MaxNumber);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(keys.Count, StoreLimits.MaxOperations, nameof(keys));
        foreach (var key in keys)
            EntryKey.Validate(key, paramName: nameof(keys));
        if (keys.Count == 0)
            return [];
        var readTask = isTime ? store.History.ReadAtTimeAsync(keys, revision, cancellationToken) : store.History.ReadAsync(keys, revision, cancellationToken);
        var entries = await readTask.ConfigureAwait(false);
        return [.. entries.Select(entry => JsonValues.ReadOrNull<T>(entry, store.SerializerOptions))];
    }
}
