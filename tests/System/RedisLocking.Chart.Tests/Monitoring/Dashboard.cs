using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Parses the Grafana dashboard and its queries.</summary>
internal static partial class Dashboard
{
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
            .Where(label => label != "le")
            .ToList();
        return SelectorRegex().Matches(expression).Select(selector => new MetricReference(
            selector.Groups["metric"].Value,
            ConditionRegex().Matches(selector.Groups["conditions"].Value).Select(condition => (condition.Groups[1].Value, condition.Groups[2].Value)).ToList(),
            groupingLabels));
    }

    public static IEnumerable<string> GetLabels(string legend) => LabelRegex().Matches(legend).Select(match => match.Groups[1].Value);

    [GeneratedRegex("""(?<metric>[a-z_]+)\{(?<conditions>(?:[^}"]|"[^"]*")*)\}""")]
    private static partial Regex SelectorRegex();

    [GeneratedRegex("""([a-z_]+)="([^"]*)"(?:,|$)""")]
    private static partial Regex ConditionRegex();

    [GeneratedRegex(@"by \(([^)]+)\)")]
    private static partial Regex GroupingRegex();

    [GeneratedRegex(@"\{\{([a-z_]+)\}\}")]
    private static partial Regex LabelRegex();
}

/// <summary>Represents a metric that a query uses, with its label matchers and grouping labels.</summary>
internal sealed record MetricReference(string Metric, IReadOnlyList<(string Label, string Value)> Conditions, IReadOnlyList<string> GroupingLabels);
