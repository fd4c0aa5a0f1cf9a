using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests the chart's network policy, disruption budget, security context and ingress path.</summary>
public sealed class ClusterRuleTests(ChartTools tools)
{
    private const string NobodyTests = "apiKeys: { existingSecret: keys }";

    [Theory]
    [InlineData("{ networkPolicy: { clients: [] }, " + NobodyTests + " }", "metrics")]
    [InlineData("{ networkPolicy: { clients: [], monitoring: [] }, " + NobodyTests + " }", "")]
    [InlineData("{ networkPolicy: { clients: [] } }", "http, metrics")]
    public async Task Without_clients_nobody_is_let_in(string values, string ports)
    {
        var rules = (await tools.RenderAsync(values)).The("NetworkPolicy", "locks-redis-locking").Spec!["ingress"].Items().ToList();

        string.Join(", ", rules.Select(rule => rule["ports"]![0].Text("port"))).ShouldBe(ports);
        rules.ShouldAllBe(rule => rule["from"].Items().Any());
    }

    [Fact]
    public async Task Nodes_can_be_drained_while_no_server_is_ready() =>
        (await tools.RenderAsync()).The("PodDisruptionBudget", "locks-redis-locking").Spec.Text("unhealthyPodEvictionPolicy").ShouldBe("AlwaysAllow");

    [Fact]
    public async Task Where_the_cluster_chooses_the_users_no_pod_names_one()
    {
        const string chosen = "podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null }";

        var pods = (await tools.RenderAsync($"{{ {chosen}, redis: {{ {chosen} }} }}")).Pods.ToList();

        pods.Count.ShouldBe(3);
        pods.ShouldAllBe(pod => pod.Spec["securityContext"].Text("runAsUser") == null && pod.Spec["securityContext"].Text("runAsGroup") == null);
    }

    [Theory]
    [InlineData("/", null)]
    [InlineData("/tools/locks/", "/tools/locks")]
    [InlineData("/locks(/|$)(.*)", "/locks")]
    public async Task The_service_knows_the_path_of_the_ingress(string path, string? expected)
    {
        var chart = await tools.RenderAsync($"ingress: {{ enabled: true, hosts: [{{ host: one.example, path: '{path}' }}, {{ host: two.example }}] }}");

        chart.PodOf("Deployment", "locks-redis-locking").Containers.Single().Variable("Service__PathBase").ShouldBe(expected);
    }
}
