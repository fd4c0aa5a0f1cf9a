namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that lease IDs are unique, and that fencing tokens are unique per lock. Tokens of different locks are unrelated.</summary>
internal sealed class UniqueGrantsCheck : IHistoryCheck
{
    public string Name => "each grant has its own token and id";

    public IEnumerable<Violation> Find(History history)
    {
        var byId = history.Leases.GroupBy(lease => lease.Granted.LeaseId).Select(same => (Description: $"lease id {same.Key}", Leases: same.ToList()));
        var byToken = history.Leases.GroupBy(lease => (lease.Lock, lease.Token))
            .Select(same => (Description: $"token {same.Key.Token} of {same.Key.Lock}", Leases: same.ToList()));
        return
            from same in byId.Concat(byToken)
            where same.Leases.Count > 1
            select Violation.Create(
                this,
                history,
                $"{same.Leases.Count} grants have the {same.Description}",
                same.Leases.SelectMany(lease => new HistoryEvent[] { lease.Request, lease.Granted }));
    }
}
