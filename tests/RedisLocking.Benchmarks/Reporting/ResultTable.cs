using System.Globalization;

namespace RedisLocking.Benchmarks.Reporting;

/// <summary>Formats measurements as tables with one row for each participant in each case.</summary>
internal static class ResultTable
{
    /// <summary>The number of leading text columns. The remaining columns are numeric.</summary>
    public const int TextColumns = 2;

    private const string Missing = "";

    /// <summary>Returns one table per unit. The first row of each table is its header.</summary>
    public static IEnumerable<IReadOnlyList<string[]>> Build(IEnumerable<Measurement> measurements) =>
        measurements.GroupBy(measurement => measurement.Unit).Select(group => BuildTable(group.Key, [.. group]));

    private static List<string[]> BuildTable(string unit, Measurement[] measurements)
    {
        var results = measurements.SelectMany(measurement => measurement.Results).ToArray();
        string[] detailNames = [.. results.SelectMany(result => result.Details).Select(figure => figure.Name).Distinct()];
        var hasRounds = results.Any(result => result.Rounds.Count > 1);
        string[] rangeHeader = hasRounds ? ["in rounds"] : [];
        string[] header = ["case", "measured", unit, "ratio", .. rangeHeader, .. detailNames];
        var rows = measurements.SelectMany(measurement => measurement.Results, (measurement, result) => BuildRow(measurement, result, hasRounds, detailNames));
        return [header, .. rows];
    }

    private static string[] BuildRow(Measurement measurement, Result result, bool hasRounds, string[] detailNames)
    {
        var isFirst = ReferenceEquals(result, measurement.Results[0]);
        var ratio = measurement.CompareTo(result);
        var rangeText = isFirst ? Missing : $"{FormatNumber(ratio.Lowest)} to {FormatNumber(ratio.Highest)}";
        string[] range = hasRounds ? [rangeText] : [];
        return
        [
            isFirst ? measurement.Case : Missing,
            result.Participant,
            FormatNumber(result.Value),
            isFirst ? Missing : FormatNumber(ratio.OfMedians),
            .. range,
            .. detailNames.Select(name => FormatDetail(result, name)),
        ];
    }

    private static string FormatDetail(Result result, string name) => result.Details
        .Where(figure => figure.Name == name)
        .Select(figure => FormatNumber(figure.Value))
        .FirstOrDefault(Missing);

    private static string FormatNumber(double value) => Math.Abs(value) switch
    {
        double.NaN or double.PositiveInfinity => "–",
        var size when size >= 100 || double.IsInteger(size) => value.ToString("N0", CultureInfo.InvariantCulture),
        >= 10 => value.ToString("0.0", CultureInfo.InvariantCulture),
        >= 0.1 => value.ToString("0.00", CultureInfo.InvariantCulture),
        _ => value.ToString("0.0000", CultureInfo.InvariantCulture),
    };
}
