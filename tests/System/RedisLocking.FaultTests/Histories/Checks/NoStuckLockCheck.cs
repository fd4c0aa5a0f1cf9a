namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that a lock without a holder doesn't remain in Redis and isn't reported as held.</summary>
internal sealed class NoStuckLockCheck(TimeSpan patience) : IHistoryCheck
{
    // After this time, DisposeAsync stops waiting for acquisitions that have no holder. It stops waiting for releases later.
    private static readonly TimeSpan ClosingMayGiveUp = TimeSpan.FromSeconds(1);

    public string Name => "no lock is stuck";

    public IEnumerable<Violation> Find(History history)
    {
        var asks = history.Asks.ToLookup(story => ((Asked)story[0]).Lock);
        foreach (var stuck in history.Events.OfType<Stuck>())
        {
            HistoryEvent[] excerpt = [.. asks[stuck.Lock].SelectMany(story => story), stuck];
            var first = excerpt.Min(one => one.At);
            Closed[] closings = [.. history.Events.OfType<Closed>().Where(one => one.Process == stuck.Process && one.At > first && one.Began < stuck.At)];
            if (closings.All(closed => closed.At - closed.Began < ClosingMayGiveUp))
                yield return Violation.Of(this, history, $"{stuck.Lock} stayed in Redis without a holder", [.. excerpt, .. closings]);
        }

        foreach (var stories in asks)
        {
            if (stories.ToList() is [[Asked { IsProbe: true }, Refused] only])
                yield return Violation.Of(this, history, $"{stories.Key} was refused to the only caller that ever asked for it", only);
            else if (FindLongRefusal(stories) is { } excerpt)
                yield return Violation.Of(this, history, $"{stories.Key} was refused for more than {patience.TotalSeconds:0} s without a holder", excerpt);
        }
    }

    // Detects a process that keeps renewing a lock entry without a lease, which makes the lock outlive any TTL.
    private HistoryEvent[]? FindLongRefusal(IEnumerable<IReadOnlyList<HistoryEvent>> stories)
    {
        IReadOnlyList<HistoryEvent>? first = null;
        foreach (var (one, story) in stories.SelectMany(story => story.Select(one => (Event: one, Story: story))).OrderBy(pair => pair.Event.At))
        {
            if (one is Granted or Kept or Releasing)
                first = null;
            else if (one is Refused && story[0].At - (first ??= story)[^1].At > patience)
                return [.. first, .. story];
        }

        return null;
    }
}
