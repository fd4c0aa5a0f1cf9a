using RedisLocking.Optimistic.Diagnostics;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// The place of a watch in the history. A failover can lose changes that the watch has already returned. The watch then continues
/// after the last one that was kept, because the new primary may have made other changes since.
/// </summary>
internal sealed class ChangeCursor : IDisposable
{
    /// <summary>More than a busy store changes while two servers both take themselves for the primary.</summary>
    public const int MostSeen = 10_000;

    private const int PageSize = 100;

    private readonly Queue<ChangePosition> _seen = new();
    private readonly RedisStoreHistory _history;
    private readonly StoreMetrics _metrics;
    private readonly ChangePosition _first;
    private ChangePosition? _last;
    private bool _hasForgotten;

    public ChangeCursor(RedisStoreHistory history, StoreMetrics metrics, ChangePosition first)
    {
        (_history, _metrics, _first) = (history, metrics, first);
        metrics.WatchOpened();
    }

    /// <summary>How long it takes until the next entry ends, if one ends at a time. Known after a read.</summary>
    public TimeSpan? NextEnd { get; private set; }

    /// <summary>Reads the next changes, and moves behind them.</summary>
    /// <exception cref="HistoryCompactedException">Some of the next changes are no longer kept, or it is not known which they are.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer. The cursor has not moved.</exception>
    public async Task<ChangePage> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await _history.ReadPageAsync(_last ?? _first, StoreLimits.MaxNumber, PageSize, isWatch: true, cancellationToken).ConfigureAwait(false);
            if (read.Page is { } page)
            {
                NextEnd = read.NextEnd;
                MoveBehind(page.Changes);
                _metrics.Watched(page.Changes.Count);
                return page;
            }

            // Without a kept change that the caller has seen, it cannot be known where the new primary's own changes begin.
            var kept = _last is null ? null : await _history.FindFirstAsync(_seen.Reverse(), cancellationToken).ConfigureAwait(false);
            if (kept is null && (_last is null || _hasForgotten))
                throw _history.Missed(read.OldestRevision);
            _last = kept;
        }
    }

    public void Dispose() => _metrics.WatchEnded();

    private void MoveBehind(IReadOnlyList<StoredChange> changes)
    {
        foreach (var change in changes)
        {
            if (_seen.Count == MostSeen)
            {
                _seen.Dequeue();
                _hasForgotten = true;
            }

            _seen.Enqueue(change.Position);
            _last = change.Position;
        }
    }
}
