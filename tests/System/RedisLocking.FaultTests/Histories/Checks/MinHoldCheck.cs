namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that a released lock remains unavailable for its <c>MinHold</c>, unless a fault causes Redis to lose it. The time is measured from the
/// request, because the exact time of the acquisition is unknown.
/// </summary>
internal sealed class MinHoldCheck(IReadOnlyList<Window> windows) : IHistoryCheck
{
    // Redis uses a different clock with a resolution of one millisecond.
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

    // MinHold applies only if the release succeeded and the lease wasn't lost.
    private static bool WasReleased(Lease lease) =>
        lease.Events.Any(one => one is Released { Outcome: ReleaseOutcome.Ours })
        && lease.Events.Any(one => one is Releasing)
        && !lease.Events.Any(one => one is Lost);
}
