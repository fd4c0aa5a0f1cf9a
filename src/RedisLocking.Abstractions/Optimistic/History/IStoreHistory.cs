namespace RedisLocking.Optimistic;

/// <summary>
/// Represents the change history of a store. The history is enabled for the entire store and the setting is saved in the store, so every
/// process that writes adds to it. To read the history, applications use <see cref="HistoryExtensions"/>.
/// </summary>
public interface IStoreHistory
{
    /// <summary>
    /// Enables the history, starting with the current state of the entries. If the history is already enabled, this method updates its
    /// limits.
    /// </summary>
    /// <param name="limits">The retention limits.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">
    /// The entries are in multiple hash slots of a Redis Cluster. Configure a partition for the store, so that all entries are in one slot.
    /// </exception>
    ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default);

    /// <summary>Disables and deletes the history. The entries aren't changed.</summary>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    ValueTask DisableAsync(CancellationToken cancellationToken = default);

    /// <summary>Removes the states that are needed only to read revisions before the specified revision.</summary>
    /// <param name="revision">
    /// The oldest revision that remains readable. A value greater than the latest revision is treated as the latest revision.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that is checked between the steps of the compaction.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default);

    /// <summary>Reads entries as they were at a revision.</summary>
    /// <param name="keys">The keys of 1 to 1,000 entries. In a Redis Cluster, they must be in one hash slot.</param>
    /// <param name="revision">The revision.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <returns>The entries in the order of the keys, with null for each entry that didn't exist.</returns>
    /// <exception cref="HistoryCompactedException">The history no longer contains the requested revision.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads entries as they were at the specified time. An entry that had expired by then is treated as absent, even if it was removed in
    /// a later revision.
    /// </summary>
    /// <param name="keys">The keys of 1 to 1,000 entries. In a Redis Cluster, they must be in one hash slot.</param>
    /// <param name="unixMicroseconds">The Unix time in microseconds, according to the server's clock.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <inheritdoc cref="ReadAsync"/>
    ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default);

    /// <summary>Reads a page of changes, in the order in which they were made.</summary>
    /// <param name="after">The position of the last change that the caller has received. The page begins after it.</param>
    /// <param name="last">The last revision to read.</param>
    /// <param name="limit">The maximum number of changes: 1 to 1,000. A page is also limited to about 1 MB of values.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer retained.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns pages of changes in the order in which they were made, and waits for more. Each change is returned once, even after a
    /// connection failure or a failover.
    /// </summary>
    /// <param name="after">The position of the last change that the caller has received. If null, the watch starts with the next change.</param>
    /// <param name="cancellationToken">A cancellation token that stops the watch.</param>
    /// <exception cref="HistoryCompactedException">
    /// Some of the unread changes are no longer retained, or the store has lost a change that the watch has returned.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store did not respond when the watch started, or it rejected the watch. During a later outage, the watch waits until the store is available.
    /// </exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default);
}
