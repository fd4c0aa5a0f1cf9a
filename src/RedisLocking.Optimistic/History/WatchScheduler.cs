using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Chooses which watches are served by the next read of the change history. A watch is <em>due</em> if it was up to date but might have new
/// changes, and <em>behind</em> if it's still catching up. Reads alternate between these two groups, so that neither starves.
/// </summary>
/// <remarks>A group is read only if one of its consumers is waiting for a page. The read can then also serve watches whose consumers are busy.</remarks>
internal sealed class WatchScheduler
{
    // A cursor's witness is a known change that Redis looks up to detect lost data (see ReadCursor). This limits the lookups in one catch-up read.
    private const int MaxWitnesses = 100;

    // A read from the oldest cursor also serves the watches that are further ahead. One in this many reads starts at the newest cursor
    // instead, so that a watch that is only slightly behind doesn't wait for the others.
    private const int NewestCursorInterval = 4;

    private bool _lastReadWasForDueWatches;
    private int _catchUpTurn;

    /// <summary>Returns the watches for the next read, or an empty list if there is nothing to read.</summary>
    public List<Watch> ChooseNext(IReadOnlyCollection<Watch> watches)
    {
        var due = watches.Where(watch => watch.Stage == WatchStage.Due).ToList();
        if (!due.Exists(watch => watch.IsWaiting))
        {
            // No consumer is waiting for these watches. If they remained due, their backlog would later delay watches that are up to date.
            foreach (var watch in due)
                watch.Stage = WatchStage.Behind;
            due.Clear();
        }

        var behind = watches
            .Where(watch => watch.Stage == WatchStage.Behind)
            .OrderBy(watch => watch.Cursor.After, ChangePositions.Order)
            .ToList();
        var canCatchUp = behind.Exists(watch => watch.IsWaiting);
        var isTurnToCatchUp = canCatchUp && (_lastReadWasForDueWatches || due.Count == 0);
        _lastReadWasForDueWatches = due.Count > 0 && !isTurnToCatchUp;
        return isTurnToCatchUp ? ChooseCatchUpWatches(behind) : due;
    }

    private List<Watch> ChooseCatchUpWatches(List<Watch> behind)
    {
        _catchUpTurn = (_catchUpTurn + 1) % NewestCursorInterval;
        var startsAtNewestCursor = _catchUpTurn == 0;
        var firstWatch = startsAtNewestCursor ? behind.FindLast(watch => watch.IsWaiting) : behind.Find(watch => watch.IsWaiting);
        var start = firstWatch!.Cursor.After;
        HashSet<ChangePosition?> witnesses = [];
        List<Watch> chosen = [];
        foreach (var watch in behind.SkipWhile(watch => start.IsAfter(watch.Cursor.After)))
        {
            var isNewWitness = witnesses.Add(watch.Cursor.Witness);
            if (isNewWitness && witnesses.Count > MaxWitnesses)
                break;
            chosen.Add(watch);
        }

        return chosen;
    }
}
