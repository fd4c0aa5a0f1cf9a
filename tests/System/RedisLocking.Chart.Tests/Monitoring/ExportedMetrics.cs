using System.Text.RegularExpressions;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Parses the response of /metrics into series with their labels.</summary>
internal sealed partial class ExportedMetrics(string page)
{
    /// <summary>The labels that Prometheus adds when it scrapes.</summary>
    private static readonly string[] ScrapeLabels = ["job", "instance"];

    private readonly ILookup<string, Dictionary<string, string>> _seriesByMetric =
        SampleRegex().Matches(page).ToLookup(sample => sample.Groups[1].Value, sample => ParseLabels(sample.Groups[2].Value));

    /// <summary>Describes the metrics, labels and label values that a query uses but the service doesn't export.</summary>
    public IEnumerable<string> FindMissing(MetricReference reference)
    {
        if (!_seriesByMetric.Contains(reference.Metric))
            return [$"there is no metric {reference.Metric}; there are {string.Join(", ", _seriesByMetric.Select(metric => metric.Key))}"];
        var allSeries = _seriesByMetric[reference.Metric];
        var missingLabels = reference.GroupingLabels
            .Except(ScrapeLabels)
            .Where(label => !allSeries.Any(series => series.ContainsKey(label)))
            .Select(label => $"{reference.Metric} has no label {label}");
        var hasMatch = allSeries.Any(series => reference.Conditions.All(condition => series.GetValueOrDefault(condition.Label) == condition.Value));
        return hasMatch ? missingLabels : [.. missingLabels, $"{reference.Metric} is never {string.Join(" and ", reference.Conditions)}"];
    }

    private static Dictionary<string, string> ParseLabels(string labels) =>
        LabelRegex().Matches(labels).ToDictionary(label => label.Groups[1].Value, label => label.Groups[2].Value);

    // Captures the metric and the optional labels of a line such as: some_total{kind="mutex"} 3
    [GeneratedRegex("""^([a-z_]+)(?:\{(.*)\})? \S+$""", RegexOptions.Multiline)]
    private static partial Regex SampleRegex();

    [GeneratedRegex("""([a-z_]+)="((?:[^"\\]|\\.)*)"(?:,|$)""")]
    private static partial Regex LabelRegex();
}
