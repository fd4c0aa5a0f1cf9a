using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>One watch: its place in the history, and the pages that its consumer has not taken yet. The gate of the <see cref="WatchReader"/> guards it.</summary>
internal sealed class Watch(KeyRange range, ChangePosition after)
{
    /// <summary>The most pages that wait for a consumer.</summary>
    public const int MostPages = 256;

    /// <summary>A page is kept until the reader has read so many more bytes. Watches share their changes, so this limits the memory of all together.</summary>
    public const long MostBytes = 4 * StoreLimits.MaxValueBytes;

    private readonly Queue<(ChangePage Page, ReadPlace Before, long BytesRead)> _pages = new();
    private TaskCompletionSource<ChangePage?>? _consumer;
    private ChangePosition _reported = after;

    public KeyRange Range => range;

    /// <summary>The place after the pages in the queue.</summary>
    public ReadPlace Place { get; private set; } = ReadPlace.At(after);

    /// <summary>The newest change at the first read, until the watch has passed it. Later pages of a listing may have shown it to the caller.</summary>
    public ChangePosition? WitnessAhead { get; private set; }

    public WatchStage Stage { get; set; } = WatchStage.Behind;

    /// <summary>Whether Redis has answered a read for this watch.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Whether the consumer waits for a page.</summary>
    public bool IsWaiting => _consumer is not null;

    /// <summary>Why the watch has ended.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Returns the next page, or null after the last one before the <see cref="Failure"/>.</summary>
    public Task<ChangePage?> TakeAsync()
    {
        if (_pages.TryDequeue(out var queued) || Failure is not null)
            return Task.FromResult<ChangePage?>(queued.Page);
        if (Stage == WatchStage.Paused)
            Stage = WatchStage.Behind;
        return (_consumer = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Takes its changes from a read that began at or before its place.</summary>
    /// <param name="scan">The answer to a query with the range and the witnesses of this watch.</param>
    /// <param name="bytesRead">The size of all reads so far.</param>
    public void Advance(ChangeScan scan, long bytesRead)
    {
        if (_pages.Count == 0 && WitnessAhead?.IsAfter(Place.After) == false)
            WitnessAhead = null;
        if (scan.Doubts(Place) && TryGoBack())
            return;
        if ((scan.Loss(WitnessAhead) ?? scan.Refusal(range, Place)) is { } refusal)
        {
            Fail(refusal);
            return;
        }

        // The caller may have listed the entries before. If Redis loses what it has now, that copy may be wrong.
        if (!HasBegun && Place.Witness is null)
            (Place, WitnessAhead) = (Place with { Witness = scan.Newest }, scan.Newest);
        HasBegun = true;
        if (!scan.HasMore || scan.Reached is null)
            Stage = WatchStage.Current;
        if (scan.Reached is not { } reached || !reached.IsAfter(Place.After))
            return;

        var (before, changes) = (Place, Select(scan.Changes));
        Place = (changes is [.., var last] ? ReadPlace.At(last.Position) : before).MoveTo(reached, scan.LastSeen);
        if (ChangePages.OfWatch(changes, reached, scan.HasMore, ref _reported) is { } page && !TryWake(page))
            _pages.Enqueue((page, before, bytesRead));
    }

    /// <summary>Drops the queue of a consumer that is too slow. Its pages are read again when it asks for them.</summary>
    public void PauseIfSlow(long bytesRead)
    {
        if (_pages.TryPeek(out var oldest) && (_pages.Count > MostPages || bytesRead - oldest.BytesRead > MostBytes))
            GoBack(oldest.Before, WatchStage.Paused);
    }

    public void Fail(Exception failure)
    {
        Failure ??= failure;
        TryWake(null);
    }

    private bool TryGoBack()
    {
        if ((_pages.TryPeek(out var oldest) ? oldest.Before : Place.Earlier) is not { } earlier)
            return false;
        GoBack(earlier, WatchStage.Behind);
        return true;
    }

    private void GoBack(ReadPlace earlier, WatchStage stage)
    {
        _pages.Clear();
        (Place, _reported, Stage) = (earlier, earlier.After, stage);
    }

    private IReadOnlyList<StoredChange> Select(IReadOnlyList<StoredChange> changes)
    {
        List<StoredChange>? own = null;
        for (var index = 0; index < changes.Count; index++)
        {
            if (changes[index] is var change && range.Contains(change.Key) && change.Position.IsAfter(Place.After))
                (own ??= []).Add(change);
        }

        // Watches of the same range share the list.
        return own?.Count == changes.Count ? changes : own ?? (IReadOnlyList<StoredChange>)[];
    }

    private bool TryWake(ChangePage? page)
    {
        var consumer = _consumer;
        _consumer = null;
        consumer?.SetResult(page);
        return consumer is not null;
    }
}

/// <summary>What a watch needs from the reader.</summary>
internal enum WatchStage
{
    /// <summary>It catches up with the history.</summary>
    Behind,

    /// <summary>It has read all changes, and nothing has announced another one since.</summary>
    Current,

    /// <summary>It was current, and there may be new changes.</summary>
    Due,

    /// <summary>Its consumer was too slow. Nothing is read for it until the consumer asks again.</summary>
    Paused,
}
