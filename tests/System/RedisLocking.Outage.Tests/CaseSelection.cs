using System.Globalization;
using System.Text.RegularExpressions;

namespace RedisLocking.Outage.Tests;

/// <summary>Reads the environment variables that select the cases of the outage oracles.</summary>
/// <remarks>
/// Without <c>OUTAGE_CASES</c>, a sample runs with timeouts that suit a busy machine. The value <c>all</c> selects the campaign, and any other value is
/// a regular expression for the names of the cases. Both use the default settings.
/// </remarks>
internal static class CaseSelection
{
    private static readonly string Pattern = Environment.GetEnvironmentVariable("OUTAGE_CASES") ?? "";

    public static int Seed { get; } = int.Parse(Environment.GetEnvironmentVariable("OUTAGE_SEED") ?? "1", CultureInfo.InvariantCulture);

    public static bool IsSample => Pattern.Length == 0;

    public static bool IsCampaign => Pattern == "all";

    public static bool Matches(string caseName) => Regex.IsMatch(caseName, Pattern);
}
