namespace RedisLocking.FaultTests.Histories;

/// <summary>Represents the result of checking a history.</summary>
internal sealed record Verdict(HistoryCounts Counts, IReadOnlyList<Violation> Violations)
{
    public bool IsClean => Violations.Count == 0;

    public override string ToString() => string.Join(Environment.NewLine, [Counts.ToString(), .. Violations.Select(violation => violation.ToString())]);
}
