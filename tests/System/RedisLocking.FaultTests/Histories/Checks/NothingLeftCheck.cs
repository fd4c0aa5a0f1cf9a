namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that only the fencing token counters remain in Redis after all leases are released or expired.</summary>
internal sealed class NothingLeftCheck(IReadOnlyList<string> keys, string prefix) : IHistoryCheck
{
    public string Name => "nothing is left in Redis";

    public IEnumerable<Violation> Find(History history) =>
        from key in keys
        where key != $"{prefix}:token" && !key.StartsWith($"{prefix}:token:{{", StringComparison.Ordinal)
        select Violation.Create(this, history, $"{key} was left", GetLastLeaseEvents(history, key));

    // Returns the events of the last lease on the key's lock, which identify the process that left the key.
    private IEnumerable<HistoryEvent> GetLastLeaseEvents(History history, string key)
    {
        var last = history.ByLock
            .Where(leases => key.StartsWith($"{prefix}:{{{leases.Key}}}", StringComparison.Ordinal))
            .SelectMany(leases => leases)
            .LastOrDefault();
        return last?.Events ?? [];
    }
}
