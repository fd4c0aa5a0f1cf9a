using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests the rules that spread pods across nodes and zones.</summary>
public sealed class PlacementTests(ChartTools tools)
{
    private const string Name = "locks-redis-locking";
    private const string NodeLabel = "kubernetes.io/hostname";
    private const string Preferred = "preferredDuringSchedulingIgnoredDuringExecution";
    private const string Required = "requiredDuringSchedulingIgnoredDuringExecution";

    [Theory]
    [InlineData("")]
    [InlineData("{ affinity: null, topologySpreadConstraints: null }")]
    public async Task Service_pods_prefer_separate_nodes_even_without_zone_labels(string values)
    {
        var chart = await tools.RenderAsync(values);

        var pod = chart.GetPod("Deployment", Name);
        var term = GetPreferredTerm(pod);
        chart.SchemaErrors.ShouldBeEmpty();
        term.Text("topologyKey").ShouldBe(NodeLabel);
        chart.SelectPods(Labels.Read(term["labelSelector"]!["matchLabels"])).ShouldHaveSingleItem().Owner.ShouldBe(pod.Owner);
        pod.Spec["affinity"]!["podAntiAffinity"]![Required].ShouldBeNull();
        GetSpreadKeys(pod).ShouldBe(["topology.kubernetes.io/zone", NodeLabel]);
    }

    [Theory]
    [InlineData("1.27.0", null)]
    [InlineData("1.30.9", null)]
    [InlineData("1.31.0-gke.1", """["pod-template-hash"]""")]
    [InlineData("1.34.3", """["pod-template-hash"]""")]
    public async Task Anti_affinity_ignores_previous_revisions_if_Kubernetes_supports_it(string version, string? expectedKeys)
    {
        var chart = await tools.ReadAsync(await tools.RunHelmAsync(["template", "locks", RepositoryFolder.Chart, "--kube-version", version]));

        var keys = GetPreferredTerm(chart.GetPod("Deployment", Name))["matchLabelKeys"]?.ToJsonString();
        keys.ShouldBe(expectedKeys);
    }

    [Fact]
    public async Task Custom_node_affinity_is_combined_with_the_preference_for_separate_nodes()
    {
        const string rule = $$"""{"{{Required}}":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"pool","operator":"Exists"}]}]} }""";

        var pod = (await tools.RenderAsync($"affinity: {{ nodeAffinity: {rule} }}")).GetPod("Deployment", Name);

        pod.Spec["affinity"].Text("nodeAffinity").ShouldBe(JsonNode.Parse(rule)!.ToString());
        GetPreferredTerm(pod).Text("topologyKey").ShouldBe(NodeLabel);
    }

    [Theory]
    [InlineData("podAffinity")]
    [InlineData("podAntiAffinity")]
    public async Task Custom_pod_affinity_is_rendered_unchanged(string kind)
    {
        var affinity = $$"""{ "{{kind}}": { "{{Preferred}}": [{ "podAffinityTerm": { "topologyKey": "rack" }, "weight": 1 }] } }""";

        var pod = (await tools.RenderAsync($"affinity: {affinity}")).GetPod("Deployment", Name);

        pod.Spec.Text("affinity").ShouldBe(JsonNode.Parse(affinity)!.ToString());
    }

    [Fact]
    public async Task Custom_spread_constraints_replace_all_default_placement_rules()
    {
        var chart = await tools.RenderAsync("topologySpreadConstraints: [{ maxSkew: 1, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway }]");

        var pod = chart.GetPod("Deployment", Name);
        GetSpreadKeys(pod).ShouldBe(["rack"]);
        pod.Spec["affinity"].ShouldBeNull();
    }

    [Fact]
    public async Task Replicated_Redis_requires_separate_nodes_even_without_zone_labels()
    {
        var chart = await tools.RenderAsync("redis: { replication: { enabled: true } }");

        var antiAffinity = chart.GetPod("StatefulSet", $"{Name}-redis").Spec["affinity"]!["podAntiAffinity"]!;
        antiAffinity[Required].Items().ShouldHaveSingleItem().Text("topologyKey").ShouldBe(NodeLabel);
    }

    private static JsonNode GetPreferredTerm(PodTemplate pod) =>
        pod.Spec["affinity"]!["podAntiAffinity"]![Preferred].Items().ShouldHaveSingleItem()["podAffinityTerm"]!;

    private static IEnumerable<string?> GetSpreadKeys(PodTemplate pod) =>
        pod.Spec["topologySpreadConstraints"].Items().Select(constraint => constraint.Text("topologyKey"));
}
