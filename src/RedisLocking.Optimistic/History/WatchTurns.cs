using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Chooses the watches of the next read. Those at the end of the history and those that catch up take turns, so neither waits for
/// the other. There is a read only if a consumer waits. Watches with a busy consumer join it.
/// </summary>
internal sealed class WatchTurns
{
    // Redis looks up each witness.
    private const int MostWitnesses = 100;

    // Reading from the oldest place collects the watches that are further on. But a watch that lacks little must not wait for that.
    private const int TurnsPerNewest = 4;

    private bool _wereDueLast;
    private int _catchUps;

    /// <summary>Returns no watch if there is nothing to read.</summary>
    public List<Watch> Next(IReadOnlyCollection<Watch> watches)
    {
        var due = watches.Where(watch => watch.Stage == WatchStage.Due).ToList();
        if (!due.Exists(watch => watch.IsWaiting))
        {
            // Otherwise their backlog would later delay watches that are up to date.
            due.ForEach(watch => watch.Stage = WatchStage.Behind);
            due.Clear();
        }

        var behind = watches.Where(watch => watch.Stage == WatchStage.Behind).OrderBy(watch => watch.Place.After, ChangePositions.Order).ToList();
        var canCatchUp = behind.Exists(watch => watch.IsWaiting);
        _wereDueLast = due.Count > 0 && !(_wereDueLast && canCatchUp);
        return _wereDueLast || !canCatchUp ? due : CatchUp(behind);
    }

    private List<Watch> CatchUp(List<Watch> behind)
    {
        _catchUps = (_catchUps + 1) % TurnsPerNewest;
        var start = (_catchUps == 0 ? behind.FindLast(watch => watch.IsWaiting) : behind.Find(watch => watch.IsWaiting))!.Place.After;
        HashSet<ChangePosition?> witnesses = [];
        List<Watch> chosen = [];
        foreach (var watch in behind.SkipWhile(watch => start.IsAfter(watch.Place.After)))
        {
            if (witnesses.Add(watch.Place.Witness) && witnesses.Count > MostWitnesses)
                break;
            chosen.Add(watch);
        }

        return chosen;
    }
}
