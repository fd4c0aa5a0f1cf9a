namespace RedisLocking.Optimistic;

/// <summary>
/// Represents a history whose store can filter changes by key range. Changes to entries outside the range aren't transferred, and a read doesn't
/// fail if such changes are no longer retained. The built-in stores implement this interface. For other stores, <see cref="HistoryExtensions"/>
/// reads all changes and filters them in this process.
/// </summary>
public interface IRangeHistory : IStoreHistory
{
    /// <summary>
    /// Reads a page of the changes to a range, in the order in which they were made. The page can be empty even if more changes follow.
    /// </summary>
    /// <param name="range">The entries.</param>
    /// <param name="after">
    /// The <see cref="ChangePage.Position"/> of the previous page, or the position of the last change that the caller has received.
    /// </param>
    /// <param name="last">The last revision to read.</param>
    /// <param name="limit">
    /// The maximum number of changes that the store examines, including those outside the range, from 1 to 1,000. A page is also limited to
    /// about 1 MB of values.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="HistoryCompactedException">Some of the changes are no longer retained.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="InvalidOperationException">History is not enabled for the store.</exception>
    ValueTask<ChangePage> ReadRangeChangesAsync(KeyRange range, ChangePosition after, long last, int limit, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns pages of the changes to a range, and waits for more. Each change is returned once and in order. If only entries outside the range
    /// change, the watch returns at most one empty page per second to report that <see cref="ChangePage.Position"/> has advanced.
    /// </summary>
    /// <param name="range">The entries.</param>
    /// <param name="after">
    /// The position of the last page or change that the caller has received. If null, the watch starts with the next change.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that stops the watch.</param>
    /// <inheritdoc cref="IStoreHistory.WatchAsync"/>
    IAsyncEnumerable<ChangePage> WatchRangeAsync(KeyRange range, ChangePosition? after, CancellationToken cancellationToken = default);
}
