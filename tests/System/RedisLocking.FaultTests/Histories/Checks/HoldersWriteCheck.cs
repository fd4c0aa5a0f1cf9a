namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that the register accepts a write from a caller that holds an exclusive lease for the whole write. A rejection would mean that another
/// caller acquired the lock, which is allowed only within a fault window.
/// </summary>
internal sealed class HoldersWriteCheck(IReadOnlyList<FaultWindow> windows) : IHistoryCheck
{
    public string Name => "a holder can write";

    public IEnumerable<Violation> Find(History history)
    {
        var leases = history.Leases.Where(lease => lease.As.IsExclusive).ToLookup(lease => (lease.Request.Process, lease.Lock, lease.Token));
        return
            from write in history.Events.OfType<Wrote>()
            where write.Outcome is WriteOutcome.Rejected && !windows.Overlap(write.Sent, write.At)
            from lease in leases[(write.Process, write.Lock, write.Token)]
            where lease.From <= write.Sent && write.At <= lease.Until
            select Violation.Create(
                this,
                history,
                $"{write.Process} held {write.Lock} with token {write.Token}, and its write was rejected",
                [.. lease.Events, write]);
    }
}
