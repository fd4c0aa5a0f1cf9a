using System.Runtime.InteropServices;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Contains the state of one watch: its cursor in the history, and the pages that its consumer hasn't received yet. It must be accessed under the lock of
/// the <see cref="WatchReader"/>.
/// </summary>
/// <remarks>A witness is a change whose presence Redis verifies on each read, in order to detect data loss (see <see cref="ChangeQuery"/>).</remarks>
internal sealed class Watch(KeyRange range, ChangePosition after)
{
    /// <summary>The maximum number of pages that are queued for a consumer.</summary>
    public const int MaxQueuedPages = 256;

    /// <summary>
    /// The number of bytes that the reader can read after it has queued a page, before the watch's queued pages are dropped. Watches share their
    /// change objects, so this limits the total memory of all watches.
    /// </summary>
    public const long MaxBacklogBytes = 4 * StoreLimits.MaxValueBytes;

    private readonly Queue<QueuedPage> _pages = new();
    private TaskCompletionSource<ChangePage?>? _waitingConsumer;
    private ChangePosition _lastReportedPosition = after;

    public KeyRange Range => range;

    /// <summary>Gets the cursor after the queued pages.</summary>
    public ReadCursor Cursor { get; private set; } = ReadCursor.At(after);

    /// <summary>
    /// Gets the change that was the newest when the watch first read the history, or null after the watch has passed it. It's set only if the initial
    /// cursor has no witness. If the caller listed the entries in multiple pages, the later pages might already include that change. It's therefore an
    /// additional witness: if Redis loses it, the watch fails.
    /// </summary>
    public ChangePosition? WitnessAhead { get; private set; }

    public WatchStage Stage { get; set; } = WatchStage.Behind;

    /// <summary>Gets a value indicating whether Redis has replied to a read for this watch.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Gets a value indicating whether the consumer waits for a page.</summary>
    public bool IsWaiting => _waitingConsumer is not null;

    /// <summary>Gets the exception that terminated the watch, or null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Returns the next page, or null if the watch has a <see cref="Failure"/> and all pages before it have been returned.</summary>
    public Task<ChangePage?> TakeAsync()
    {
        if (_pages.TryDequeue(out var queued))
            return Task.FromResult<ChangePage?>(queued.Page);
        if (Failure is not null)
            return Task.FromResult<ChangePage?>(null);
        if (Stage == WatchStage.Paused)
            Stage = WatchStage.Behind;
        _waitingConsumer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return _waitingConsumer.Task;
    }

    /// <summary>Advances the watch with the result of a read that started at or before its cursor.</summary>
    /// <param name="scan">The reply to a query that included the range and witnesses of this watch.</param>
    /// <param name="bytesRead">The total size of all reads so far.</param>
    public void Advance(ChangeScan scan, long bytesRead)
    {
        var hasPassedWitness = WitnessAhead is { } witness && !witness.IsAfter(Cursor.After);
        if (_pages.Count == 0 && hasPassedWitness)
            WitnessAhead = null;

        if (scan.MightHaveLostChanges(Cursor) && FindRewindCursor() is { } earlier)
        {
            Rewind(earlier, WatchStage.Behind);
            return;
        }

        var error = scan.FindLossError(WitnessAhead) ?? scan.FindError(range, Cursor);
        if (error is not null)
        {
            Fail(error);
            return;
        }

        // The caller might have listed the entries before it started the watch. If Redis loses its current data, that listing could be
        // wrong, so use the newest change as a witness to detect such a loss.
        if (!HasStarted && Cursor.Witness is null)
        {
            Cursor = Cursor with { Witness = scan.Newest };
            WitnessAhead = scan.Newest;
        }

        HasStarted = true;
        if (!scan.HasMore || scan.Reached is null)
            Stage = WatchStage.Current;
        if (scan.Reached is { } reached && reached.IsAfter(Cursor.After))
            MoveCursorAndPublishPage(scan, reached, bytesRead);
    }

    /// <summary>Drops the queued pages if the consumer is too slow. They are read again when the consumer requests them.</summary>
    public void PauseIfSlow(long bytesRead)
    {
        if (!_pages.TryPeek(out var oldest))
            return;

        var isTooSlow = _pages.Count > MaxQueuedPages || bytesRead - oldest.BytesRead > MaxBacklogBytes;
        if (isTooSlow)
            Rewind(oldest.CursorBefore, WatchStage.Paused);
    }

    public void Fail(Exception failure)
    {
        Failure ??= failure;
        TryDeliverToConsumer(page: null);
    }

    private void MoveCursorAndPublishPage(ChangeScan scan, ChangePosition reached, long bytesRead)
    {
        var cursorBefore = Cursor;
        var changes = FilterUnreadChanges(scan.Changes);

        // Start a new chain of cursors at the last change, so that a rewind never returns a change twice.
        var baseCursor = changes is [.., var last] ? ReadCursor.At(last.Position) : cursorBefore;
        Cursor = baseCursor.MoveTo(reached, scan.LastSeen);
        var page = ChangePages.CreateForWatch(changes, reached, scan.HasMore, ref _lastReportedPosition);
        if (page is null)
            return;

        var delivered = TryDeliverToConsumer(page);
        if (!delivered)
            _pages.Enqueue(new QueuedPage(page, cursorBefore, bytesRead));
    }

    private ReadCursor? FindRewindCursor() => _pages.TryPeek(out var oldest) ? oldest.CursorBefore : Cursor.Earlier;

    private void Rewind(ReadCursor earlier, WatchStage stage)
    {
        _pages.Clear();
        Cursor = earlier;
        _lastReportedPosition = earlier.After;
        Stage = stage;
    }

    private IReadOnlyList<StoredChange> FilterUnreadChanges(IReadOnlyList<StoredChange> changes)
    {
        List<StoredChange>? matching = null;
        for (var index = 0; index < changes.Count; index++)
        {
            var change = changes[index];
            if (range.Contains(change.Key) && change.Position.IsAfter(Cursor.After))
            {
                matching ??= [];
                matching.Add(change);
            }
        }

        if (matching is null)
            return [];

        // If all changes match, return the original list, so that watches of the same range share it.
        return matching.Count == changes.Count ? changes : matching;
    }

    private bool TryDeliverToConsumer(ChangePage? page)
    {
        var consumer = _waitingConsumer;
        _waitingConsumer = null;
        consumer?.SetResult(page);
        return consumer is not null;
    }

    /// <summary>Represents a page that the consumer hasn't received yet.</summary>
    /// <param name="Page">The page.</param>
    /// <param name="CursorBefore">The cursor from which the page can be read again.</param>
    /// <param name="BytesRead">The total size of all reads when the page was queued.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct QueuedPage(ChangePage Page, ReadCursor CursorBefore, long BytesRead);
}

/// <summary>Specifies the read state of a watch.</summary>
internal enum WatchStage
{
    /// <summary>The watch is catching up with the history.</summary>
    Behind,

    /// <summary>The watch has read all changes, and no new change has been signaled since.</summary>
    Current,

    /// <summary>The watch was current, but there might be new changes.</summary>
    Due,

    /// <summary>The consumer was too slow. Nothing is read for the watch until the consumer requests another page.</summary>
    Paused,
}
