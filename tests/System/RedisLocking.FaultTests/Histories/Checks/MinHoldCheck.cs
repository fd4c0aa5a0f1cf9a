namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that a released lock remains unavailable for its <c>MinHold</c>, unless a fault causes Redis to lose it. The time is measured from the
/// request, because the exact time of the acquisition is unknown.
/// </summary>
internal sealed class MinHoldCheck(IReadOnlyList<FaultWindow> windows) : IHistoryCheck
{
    // Redis uses a different clock with a resolution of one millisecond.
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(5);

    public string Name => "a released lock stays taken for its MinHold";

    public IEnumerable<Violation> Find(History history)
    {
        foreach (var leases in history.ByLock.Select(leases => leases.ToList()))
        {
            foreach (var (index, released) in leases.Index())
            {
                if (released.Request.MinHold <= TimeSpan.Zero || !WasReleased(released))
                    continue;

                var end = released.EarliestGrantTime + released.Request.MinHold - Rounding;
                var meanwhile = leases.Skip(index + 1).TakeWhile(later => later.From < end);
                var early = meanwhile.FirstOrDefault(later => later.Excludes(released) && later.Token > released.Token);
                if (early is null || windows.Overlap(released.EarliestGrantTime, early.From))
                    continue;

                var message = $"{early.Request.Process} got {released.Lock} before the MinHold of {released.Request.Process} had passed";
                yield return Violation.Create(this, history, message, [.. released.Events, early.Request, early.Granted]);
            }
        }
    }

    // MinHold applies only if the release succeeded and the lease wasn't lost.
    private static bool WasReleased(Lease lease) =>
        lease.Events.Any(historyEvent => historyEvent is Released { Outcome: ReleaseOutcome.Ours })
        && lease.Events.Any(historyEvent => historyEvent is Releasing)
        && !lease.Events.Any(historyEvent => historyEvent is Lost);
}
