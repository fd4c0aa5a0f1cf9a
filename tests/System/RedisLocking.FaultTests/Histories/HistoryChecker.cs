using RedisLocking.FaultTests.Histories.Checks;

namespace RedisLocking.FaultTests.Histories;

/// <summary>Runs all checks on a history and counts its events.</summary>
internal static class HistoryChecker
{
    public static Verdict Check(IEnumerable<HistoryEvent> events, CampaignRules? rules = null)
    {
        rules ??= new CampaignRules();
        var history = new History(events);
        IHistoryCheck[] checks =
        [
            new ExclusionCheck(rules.Windows),
            new PermitsCheck(rules.Windows),
            new IncreasingTokensCheck(rules.Windows),
            new TokensFollowClockCheck(rules.MaxTokenLead),
            new UniqueGrantsCheck(),
            new MinHoldCheck(rules.Windows),
            new LeaseRetentionCheck(),
            new FencedRegisterCheck(),
            new HoldersWriteCheck(rules.Windows),
            new WaitCompletionCheck(rules.WaitTolerance),
            new NoStuckLockCheck(rules.WaitTolerance),
            new NoFailureCheck(),
            new NothingLeftCheck(rules.KeysAtEnd, rules.KeyPrefix),
        ];
        Violation[] violations = [.. checks.SelectMany(check => check.Find(history))];
        var documented = checks.OfType<IDocumentedOverlapCounter>().Sum(check => check.DocumentedOverlapCount);
        return new Verdict(HistoryCounts.From(history, documented), violations);
    }
}
