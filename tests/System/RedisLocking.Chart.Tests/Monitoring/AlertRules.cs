using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>The alerts of a rendered chart.</summary>
internal static class AlertRules
{
    /// <summary>The text that Prometheus reads. The operator writes the spec of a PrometheusRule to a file as it is, and JSON is YAML.</summary>
    public static string FileOf(RenderedChart chart) => chart.Of("PrometheusRule").SingleOrDefault() is { } rule
        ? rule.Spec!.ToJsonString()
        : chart.Of("ConfigMap").Single(map => map.Name.EndsWith("-alerts", StringComparison.Ordinal)).Data["redis-locking.rules.yaml"];

    public static Dictionary<string, JsonNode> ByName(RenderedChart chart) =>
        chart.Of("PrometheusRule").Single().Spec!["groups"].Items().Single()["rules"].Items().ToDictionary(rule => rule.Text("alert")!);
}
