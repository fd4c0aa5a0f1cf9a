using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Reads the alert rules from a rendered chart.</summary>
internal static class AlertRules
{
    /// <summary>Returns the rule file for Prometheus. The operator writes a PrometheusRule's spec to a file unchanged, and JSON is valid YAML.</summary>
    public static string GetRuleFile(RenderedChart chart)
    {
        var rule = chart.OfKind("PrometheusRule").SingleOrDefault();
        if (rule is not null)
            return rule.Spec!.ToJsonString();

        var configMap = chart.OfKind("ConfigMap").Single(map => map.Name.EndsWith("-alerts", StringComparison.Ordinal));
        return configMap.Data["redis-locking.rules.yaml"];
    }

    public static Dictionary<string, JsonNode> GetRulesByName(RenderedChart chart) =>
        chart.OfKind("PrometheusRule").Single().Spec!["groups"].Items().Single()["rules"].Items().ToDictionary(rule => rule.Text("alert")!);
}
