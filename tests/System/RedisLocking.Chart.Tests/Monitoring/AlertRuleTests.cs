using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;
using YamlDotNet.Serialization;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Tests the rendered alert rules. <see cref="FiringTests"/> tests that they fire.</summary>
public sealed partial class AlertRuleTests(ChartTools tools)
{
    [Fact]
    public async Task Alerts_are_disabled_by_default() =>
        (await tools.RenderAsync()).Objects.ShouldNotContain(item => item.Name.EndsWith("-alerts", StringComparison.Ordinal));

    [Theory]
    [InlineData("''", """namespace="shop", job="locks-redis-locking-metrics" """)]
    [InlineData("""'job="locks"'""", """job="locks" """)]
    [InlineData("""' { job=~"a|b", team != "x%d,{}", } '""", """job=~"a|b", team != "x%d,{}" """)]
    public async Task Every_metric_in_an_alert_uses_the_installation_selector(string selector, string expected)
    {
        var rules = await RenderAsync($"selector: {selector}");

        rules.ShouldNotBeEmpty();
        foreach (var (name, rule) in rules)
        {
            var textAfterEachMetric = MetricNameRegex().Split(rule.Text("expr")!)[1..];
            textAfterEachMetric.ShouldNotBeEmpty(name);
            textAfterEachMetric.ShouldAllBe(text => text.StartsWith("{" + expected.TrimEnd(), StringComparison.Ordinal), name);
        }
    }

    [Fact]
    public async Task Every_alert_is_documented_and_has_an_incident_test()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(RepositoryFolder.Root, "docs", "operations", "monitoring.md"));
        var rules = await RenderAsync("");

        DocumentedAlertRegex().Matches(page).Select(match => $"RedisLocking{match.Groups[1].Value}").ShouldBe(rules.Keys, ignoreOrder: true);
        Incidents.All.Values.SelectMany(incident => incident.Alerts).Distinct().Select(name => $"RedisLocking{name}").ShouldBe(rules.Keys, ignoreOrder: true);
    }

    [Fact]
    public async Task Values_can_set_thresholds_add_labels_and_disable_alerts()
    {
        var rules = await RenderAsync(
            "ruleLabels: { team: shop, severity: page }, disabled: [RedisLockingRedisFull], thresholds: { waitingRequests: 2000000 }");

        rules.ShouldNotContainKey("RedisLockingRedisFull");
        rules["RedisLockingLongQueues"].Text("expr")!.ShouldContain(" > 2000000\n");
        foreach (var rule in rules.Values)
            Labels.Read(rule["labels"]).Select(label => $"{label.Key}={label.Value}")
                .ShouldBe(["installation=locks-redis-locking", "namespace=shop", "severity=page", "team=shop"], ignoreOrder: true);
    }

    [Fact]
    public async Task ConfigMap_rules_match_the_PrometheusRule_even_without_default_values()
    {
        var prometheusRuleJson = AlertRules.GetRuleFile(await tools.RenderAsync(CreateValues("")));

        var configMapYaml = AlertRules.GetRuleFile(
            await tools.RenderAsync(CreateValues("kind: ConfigMap, thresholds: null, selector: null, disabled: null, labels: null, ruleLabels: null")));

        var configMapJson = new SerializerBuilder().JsonCompatible().Build().Serialize(new Deserializer().Deserialize<object>(configMapYaml));
        JsonNode.DeepEquals(JsonNode.Parse(configMapJson), JsonNode.Parse(prometheusRuleJson)).ShouldBeTrue(configMapYaml);
    }

    [Theory]
    [InlineData("metrics: { enabled: false, alerts: { enabled: true } }", "requires metrics.enabled=true")]
    [InlineData("metrics: { alerts: { enabled: true, selector: job=locks } }", "must consist of Prometheus label matchers, such as job=\"locks\"")]
    [InlineData(
        "metrics: { alerts: { enabled: true, disabled: [LongQueues] } }",
        "'LongQueues', which is not an alert. The alerts are RedisLockingLeasesLost, ")]
    public async Task Invalid_alert_values_are_rejected(string values, string expected) =>
        (await tools.TryRenderAsync(values)).Errors.ShouldContain(expected);

    private static string CreateValues(string alertValues) => $"metrics: {{ alerts: {{ enabled: true, {alertValues} }} }}";

    private async Task<Dictionary<string, JsonNode>> RenderAsync(string alertValues) =>
        AlertRules.GetRulesByName(await tools.RenderAsync(CreateValues(alertValues)));

    [GeneratedRegex(@"redislocking_(?:leases|service)_\w+")]
    private static partial Regex MetricNameRegex();

    [GeneratedRegex(@"^\| `RedisLocking(\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex DocumentedAlertRegex();
}
