using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Parses the Grafana dashboard and its queries.</summary>
internal static partial class Dashboard
{
    private const string BucketBoundLabel = "le";

    public static string Text { get; } = File.ReadAllText(RepositoryFolder.InChart("dashboards", "redis-locking.json"));

    public static JsonObject Json { get; } = JsonNode.Parse(Text)!.AsObject();

    public static IEnumerable<(string Panel, string Expression, string Legend)> Queries =>
        from panel in Json["panels"].Items()
        from target in panel["targets"].Items()
        select (panel.Text("title")!, target.Text("expr")!, target.Text("legendFormat")!);

    /// <summary>Returns the metrics in an expression, each with its label matchers and grouping labels.</summary>
    public static IEnumerable<MetricReference> GetMetricReferences(string expression)
    {
        var groupingLabels = GroupingRegex().Matches(expression)
            .SelectMany(match => match.Groups[1].Value.Split(", "))
            .Where(label => label != BucketBoundLabel)
            .ToList();
        return
            from selector in SelectorRegex().Matches(expression)
            let conditions = ParseConditions(selector.Groups["conditions"].Value)
            select new MetricReference(selector.Groups["metric"].Value, conditions, groupingLabels);
    }

    public static IEnumerable<string> GetLabels(string legend) => LabelRegex().Matches(legend).Select(match => match.Groups[1].Value);

    private static List<(string Label, string Value)> ParseConditions(string conditions) =>
        [.. ConditionRegex().Matches(conditions).Select(condition => (condition.Groups[1].Value, condition.Groups[2].Value))];

    // Matches a metric with its label matchers: some_total{job=~"$job", kind="mutex"}
    [GeneratedRegex("""(?<metric>[a-z_]+)\{(?<conditions>(?:[^}"]|"[^"]*")*)\}""")]
    private static partial Regex SelectorRegex();

    // Matches only an equality, such as kind="mutex".
    [GeneratedRegex("""([a-z_]+)="([^"]*)"(?:,|$)""")]
    private static partial Regex ConditionRegex();

    // Matches the grouping of an aggregation: by (job, instance)
    [GeneratedRegex(@"by \(([^)]+)\)")]
    private static partial Regex GroupingRegex();

    // Matches a label in a legend: {{instance}}
    [GeneratedRegex(@"\{\{([a-z_]+)\}\}")]
    private static partial Regex LabelRegex();
}

/// <summary>Represents a metric that a query uses, with its label matchers and grouping labels.</summary>
internal sealed record MetricReference(string Metric, IReadOnlyList<(string Label, string Value)> Conditions, IReadOnlyList<string> GroupingLabels);
