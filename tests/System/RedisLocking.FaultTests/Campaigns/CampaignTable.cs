using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Formats the counts of multiple campaigns as a table with one row per campaign.</summary>
internal static class CampaignTable
{
    private static readonly (string Header, Func<CampaignReport, int> Count)[] Columns =
    [
        ("attempts", report => report.Verdict.Counts.Attempts),
        ("grants", report => report.Verdict.Counts.Grants),
        ("rejected", report => report.Verdict.Counts.Rejections),
        ("unavailable", report => report.Verdict.Counts.Unavailable),
        ("lost", report => report.Verdict.Counts.Losses),
        ("writes", report => report.Verdict.Counts.Writes.Values.Sum()),
        ("stale writes rejected", report => report.Verdict.Counts.Writes.GetValueOrDefault(WriteOutcome.Rejected)),
        ("faults", report => report.Verdict.Counts.Faults.Values.Sum()),
        ("documented double holds", report => report.Verdict.Counts.DocumentedDoubleHolds),
        ("violations", report => report.Verdict.Violations.Count),
    ];

    public static string Format(IReadOnlyList<CampaignReport> reports)
    {
        IEnumerable<string> rows = reports.Select(report => FormatRow([report.Plan.Topology, .. Columns.Select(column => FormatCount(column.Count(report)))]));
        var faultTotals = reports
            .SelectMany(report => report.Verdict.Counts.Faults)
            .GroupBy(fault => fault.Key)
            .Select(kind => (Name: kind.Key, Count: kind.Sum(pair => pair.Value)))
            .OrderByDescending(kind => kind.Count)
            .Select(kind => $"{FormatCount(kind.Count)} {kind.Name}");
        return string.Join(
            Environment.NewLine,
            [
                "",
                FormatRow(["topology", .. Columns.Select(column => column.Header)]),
                FormatRow(Enumerable.Repeat("---", Columns.Length + 1)),
                .. rows,
                FormatRow(["all", .. Columns.Select(column => FormatCount(reports.Sum(column.Count)))]),
                "",
                $"faults: {string.Join(", ", faultTotals)}",
            ]);
    }

    private static string FormatRow(IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |";

    private static string FormatCount(int number) => FormattableString.Invariant($"{number}");
}
