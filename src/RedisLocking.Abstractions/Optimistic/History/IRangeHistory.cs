namespace RedisLocking.Optimistic;

/// <summary>
/// A history that selects the changes of a range itself. Changes of other entries are then not transferred, and their removal refuses no
/// reader. The stores of RedisLocking have such a history. With any other, <see cref="HistoryExtensions"/> reads all changes.
/// </summary>
public interface IRangeHistory : IStoreHistory
{
    /// <summary>Reads a page of the changes of a range, in the order in which they were made. It can be empty although more follow.</summary>
    /// <param name="range">The entries.</param>
    /// <param name="after">The <see cref="ChangePage.Position"/> of the page before, or the last change that the caller has.</param>
    /// <param name="last">The last revision to read.</param>
    /// <param name="limit">How many changes the store looks at, inside the range or not: 1 to 1,000. A page also ends after about 1 MB of values.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer kept.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="InvalidOperationException">The store has no history.</exception>
    ValueTask<ChangePage> ReadRangeChangesAsync(KeyRange range, ChangePosition after, long last, int limit, CancellationToken cancellationToken = default);

    /// <summary>
    /// Watches a range: returns pages of its changes, each change once and in order, and waits for more. While only other entries
    /// change, an empty page tells a later <see cref="ChangePage.Position"/>, at most once a second.
    /// </summary>
    /// <param name="range">The entries.</param>
    /// <param name="after">The position of the last page or change that the caller has. Null begins with the next change.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <inheritdoc cref="IStoreHistory.WatchAsync"/>
    IAsyncEnumerable<ChangePage> WatchRangeAsync(KeyRange range, ChangePosition? after, CancellationToken cancellationToken = default);
}
