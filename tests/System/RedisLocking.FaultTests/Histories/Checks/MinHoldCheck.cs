namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// A released lock stays taken for its <c>MinHold</c>, unless a fault lets Redis lose it. The time counts from the ask, because the moment of the
/// grant is not known.
/// </summary>
internal sealed class MinHoldCheck(IReadOnlyList<Window> windows) : IHistoryCheck
{
    // Redis counts whole milliseconds, on another clock.
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(5);

    public string Name => "a released lock stays taken for its MinHold";

    public IEnumerable<Violation> Find(History history)
    {
        foreach (var leases in history.ByLock.Select(leases => leases.ToList()))
        {
            foreach (var (index, kept) in leases.Index().Where(pair => pair.Item.Asked.MinHold > TimeSpan.Zero && WasReleased(pair.Item)))
            {
                var end = kept.Earliest + kept.Asked.MinHold - Rounding;
                var meanwhile = leases.Skip(index + 1).TakeWhile(later => later.From < end);
                var early = meanwhile.FirstOrDefault(later => later.Excludes(kept) && later.Token > kept.Token);
                if (early is null || windows.Meet(kept.Earliest, early.From))
                    continue;

                var sentence = $"{early.Asked.Process} got {kept.Lock} before the MinHold of {kept.Asked.Process} had passed";
                yield return Violation.Of(this, history, sentence, [.. kept.Events, early.Asked, early.Granted]);
            }
        }
    }

    // A lost lease keeps no lock, and neither does a release that has not arrived.
    private static bool WasReleased(Lease lease) =>
        lease.Events.Any(one => one is Released { Outcome: ReleaseOutcome.Ours })
        && lease.Events.Any(one => one is Releasing)
        && !lease.Events.Any(one => one is Lost);
}
