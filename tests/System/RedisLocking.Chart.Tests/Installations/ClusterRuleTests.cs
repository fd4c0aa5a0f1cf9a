using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests the chart's network policy, disruption budget, security context and ingress path.</summary>
public sealed class ClusterRuleTests(ChartTools tools)
{
    private const string WithoutTestPod = "apiKeys: { existingSecret: keys }";

    [Theory]
    [InlineData("{ networkPolicy: { clients: [] }, " + WithoutTestPod + " }", "metrics")]
    [InlineData("{ networkPolicy: { clients: [], monitoring: [] }, " + WithoutTestPod + " }", "")]
    [InlineData("{ networkPolicy: { clients: [] } }", "http, metrics")]
    public async Task Network_policy_has_no_ingress_rule_for_an_empty_peer_list(string values, string ports)
    {
        var rules = (await tools.RenderAsync(values)).Get("NetworkPolicy", "locks-redis-locking").Spec!["ingress"].Items().ToList();

        string.Join(", ", rules.Select(rule => rule["ports"]![0].Text("port"))).ShouldBe(ports);
        rules.ShouldAllBe(rule => rule["from"].Items().Any());
    }

    [Fact]
    public async Task Disruption_budget_allows_evicting_unhealthy_pods() =>
        (await tools.RenderAsync()).Get("PodDisruptionBudget", "locks-redis-locking").Spec.Text("unhealthyPodEvictionPolicy").ShouldBe("AlwaysAllow");

    [Fact]
    public async Task Pods_specify_no_user_or_group_when_the_values_are_null()
    {
        const string nullIds = "podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null }";

        var pods = (await tools.RenderAsync($"{{ {nullIds}, redis: {{ {nullIds} }} }}")).Pods.ToList();

        pods.Count.ShouldBe(3);
        pods.ShouldAllBe(pod => pod.Spec["securityContext"].Text("runAsUser") == null && pod.Spec["securityContext"].Text("runAsGroup") == null);
    }

    [Theory]
    [InlineData("/", null)]
    [InlineData("/tools/locks/", "/tools/locks")]
    [InlineData("/locks(/|$)(.*)", "/locks")]
    public async Task Ingress_path_becomes_the_PathBase_of_the_service(string path, string? expected)
    {
        var chart = await tools.RenderAsync($"ingress: {{ enabled: true, hosts: [{{ host: one.example, path: '{path}' }}, {{ host: two.example }}] }}");

        chart.GetPod("Deployment", "locks-redis-locking").Containers.Single().GetVariable("Service__PathBase").ShouldBe(expected);
    }
}
