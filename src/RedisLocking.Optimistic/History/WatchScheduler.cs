using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Chooses the watches for the next read. Reads alternate between watches at the end of the history and watches that are catching up, so
/// neither group starves. A read happens only if a consumer is waiting, and watches whose consumers are busy are included in it.
/// </summary>
internal sealed class WatchScheduler
{
    // Redis looks up the witness of each cursor (see ReadCursor), so their number is limited.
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
