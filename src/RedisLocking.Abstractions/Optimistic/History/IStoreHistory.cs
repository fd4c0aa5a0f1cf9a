namespace RedisLocking.Optimistic;

/// <summary>
/// The history of a store. It is switched on for the whole store, and the store itself remembers that, so every process that
/// writes adds to it. To read it, applications use <see cref="HistoryExtensions"/>.
/// </summary>
public interface IStoreHistory
{
    /// <summary>Switches the history on. If it is on, this changes its limits. It begins with the present state of the entries.</summary>
    /// <param name="limits">How much is kept.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="ArgumentException">The entries are in several hash slots of a Redis Cluster. The store needs a partition.</exception>
    ValueTask EnableAsync(HistoryLimits limits, CancellationToken cancellationToken = default);

    /// <summary>Switches the history off and removes it. The entries stay as they are.</summary>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    ValueTask DisableAsync(CancellationToken cancellationToken = default);

    /// <summary>Removes what is needed only to read revisions before this one.</summary>
    /// <param name="revision">The oldest revision that can be read afterwards. A later one than the last counts as the last.</param>
    /// <param name="cancellationToken">Checked between the steps.</param>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    ValueTask CompactAsync(long revision, CancellationToken cancellationToken = default);

    /// <summary>Reads entries as they were at a revision.</summary>
    /// <param name="keys">1 to 1,000 keys. In a Redis Cluster, they must be in one hash slot.</param>
    /// <param name="revision">The revision.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <returns>The entries in the order of the keys. Null for an entry that did not exist.</returns>
    /// <exception cref="HistoryCompactedException">The history does not go back so far.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    ValueTask<IReadOnlyList<StoredEntry?>> ReadAsync(IReadOnlyList<string> keys, long revision, CancellationToken cancellationToken = default);

    /// <summary>Reads entries as they were at a time. An entry whose time was over then is absent, even if a later revision removed it.</summary>
    /// <param name="keys">1 to 1,000 keys. In a Redis Cluster, they must be in one hash slot.</param>
    /// <param name="unixMicroseconds">The time by the clock of the server, in microseconds since 1970.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <inheritdoc cref="ReadAsync"/>
    ValueTask<IReadOnlyList<StoredEntry?>> ReadAtTimeAsync(IReadOnlyList<string> keys, long unixMicroseconds, CancellationToken cancellationToken = default) =>
        ReadAsync(keys, unixMicroseconds, cancellationToken);

    /// <summary>Reads a page of changes, in the order in which they were made.</summary>
    /// <param name="after">The last change that the caller has. The page begins after it.</param>
    /// <param name="last">The last revision to read.</param>
    /// <param name="limit">The largest number of changes: 1 to 1,000. A page also ends after about 1 MB of values.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer kept.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    ValueTask<ChangePage> ReadChangesAsync(ChangePosition after, long last, int limit, CancellationToken cancellationToken = default);

    /// <summary>
    /// Watches the store: returns pages of changes, in the order in which they were made, and waits for more. Each change is
    /// returned once, also if the connection breaks or another server takes over.
    /// </summary>
    /// <param name="after">The last change that the caller has. Null begins with the next change.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="HistoryCompactedException">Some of the next changes are no longer kept, or the store has lost one that the watch has returned.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer at the beginning, or refuses the watch. Later, the watch waits for an answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    IAsyncEnumerable<ChangePage> WatchAsync(ChangePosition? after, CancellationToken cancellationToken = default);
}
