namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>
/// Checks that long-running holders don't lose their leases. A busy machine can cause any lease to be lost, so a loss is a violation only while its
/// witness, a much shorter lease of the same process on the same network, is still held.
/// </summary>
internal sealed class LeaseRetentionCheck : IHistoryCheck
{
    public string Name => "a long job keeps its lock";

    public IEnumerable<Violation> Find(History history)
    {
        foreach (var witness in history.Leases.Where(lease => lease.Lock.EndsWith(CampaignRules.WitnessSuffix, StringComparison.Ordinal)))
        {
            var prefix = witness.Lock[..^CampaignRules.WitnessSuffix.Length];
            var lost = history.Leases
                .Where(lease => lease.Lock.StartsWith(prefix, StringComparison.Ordinal) && lease.Request.At >= witness.From)
                .Where(lease => lease.Events.Any(historyEvent => historyEvent is Lost && historyEvent.At < witness.Until))
                .ToList();
            if (lost.Count == 0)
                continue;

            var message = $"{witness.Request.Process} lost {lost.Count} of the leases {prefix}*, although Redis and the network were healthy";
            yield return Violation.Create(this, history, message, [.. witness.Events, .. lost[0].Events]);
        }
    }
}
