using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Rules;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.Chart.Tests.Upgrades;
using RedisLocking.Chart.Tests.Values;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests the values that adapt the chart to the policies of a cluster.</summary>
public sealed class CustomizationTests(ChartTools tools)
{
    private const string Name = "locks-redis-locking";

    [Fact]
    public async Task Extra_volumes_are_mounted_only_in_the_service_container()
    {
        var chart = await tools.RenderAsync("""
            extraVolumes: [{ name: files, emptyDir: { medium: Memory } }]
            extraVolumeMounts: [{ name: files, mountPath: /files, readOnly: true }]
            """);

        var pod = chart.Pods.Where(candidate => candidate.VolumeNames.Contains("files")).ShouldHaveSingleItem();
        pod.Owner.Kind.ShouldBe("Deployment");
        pod.VolumeNames.ShouldBe(["tmp", "api-keys", "files"]);
        pod.Volumes.Last()["emptyDir"].Text("medium").ShouldBe("Memory");
        pod.Containers.Single().Mounts.Last().ToJsonString().ShouldBe("""{"mountPath":"/files","name":"files","readOnly":true}""");
    }

    [Fact]
    public async Task Test_pod_uses_the_node_constraints_of_the_service_but_not_its_pod_affinity()
    {
        var chart = await tools.RenderAsync("""
            nodeSelector: { pool: locks }
            tolerations: [{ key: locks, operator: Exists }]
            affinity:
              nodeAffinity:
                requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: Exists }] }] }
              podAntiAffinity:
                requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: kubernetes.io/hostname, labelSelector: {} }]
            """);

        var service = chart.GetPod("Deployment", Name).Spec;
        var test = chart.GetPod("Pod", $"{Name}-test").Spec;
        chart.SchemaErrors.ShouldBeEmpty();
        test["nodeSelector"].Text("pool").ShouldBe("locks");
        test["tolerations"].Items().Single().Text("key").ShouldBe("locks");
        test["affinity"]!.AsObject().Select(rule => rule.Key).ShouldBe(["nodeAffinity"]);
        test["affinity"].Text("nodeAffinity").ShouldBe(service["affinity"].Text("nodeAffinity"));
    }

    [Fact]
    public async Task Source_ranges_restrict_a_load_balancer()
    {
        const string values = "service: { type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/8, '2001:db8::/32'] }";

        var service = (await tools.RenderAsync(values)).Get("Service", Name);

        service.Spec!["loadBalancerSourceRanges"].Items().Select(range => range.ToString()).ShouldBe(["10.0.0.0/8", "2001:db8::/32"]);
        (await tools.RenderNotesAsync(values)).ShouldNotContain("WARNING");
    }

    [Fact]
    public async Task Source_ranges_without_a_load_balancer_are_omitted_with_a_warning()
    {
        const string values = "service: { type: NodePort, loadBalancerSourceRanges: [10.0.0.0/8] }";

        var service = (await tools.RenderAsync(values)).Get("Service", Name);

        service.Spec!["loadBalancerSourceRanges"].ShouldBeNull();
        (await tools.RenderNotesAsync(values)).ShouldContain("WARNING: service.loadBalancerSourceRanges has no effect with service.type=NodePort.");
    }

    [Theory]
    [InlineData("everything on")]
    [InlineData("replicated")]
    [InlineData("alerts without the operator")]
    public async Task Common_annotations_are_added_to_every_object(string installation)
    {
        var values = ValuesFile.Read(Installation.All[installation].Values);
        values["commonAnnotations"] = new JsonObject { ["cost-center"] = "42" };

        var chart = await tools.RenderAsync(values.ToJsonString());

        chart.SchemaErrors.ShouldBeEmpty();
        chart.Objects.Where(item => GetAnnotation(item, "cost-center") != "42").ShouldBeEmpty();
    }

    // Changing a pod template restarts the pods, and Kubernetes rejects a change of a volume claim template.
    [Fact]
    public async Task Adding_common_annotations_in_an_upgrade_changes_no_workload_spec()
    {
        var installed = await tools.RenderAsync();
        await using var cluster = await FakeCluster.StartAsync(installed);

        var upgraded = await tools.RenderUpgradeAsync("commonAnnotations: { cost-center: '42' }", cluster.Kubeconfig);

        upgraded.Objects.Where(item => GetAnnotation(item, "cost-center") != "42").ShouldBeEmpty();
        foreach (var workload in installed.Objects.Where(item => item.Kind is "Deployment" or "StatefulSet"))
            upgraded.Get(workload.Kind, workload.Name).Spec!.ToJsonString().ShouldBe(workload.Spec!.ToJsonString());
    }

    [Fact]
    public async Task Specific_annotations_override_common_annotations_only_on_their_object()
    {
        var chart = await tools.RenderAsync("""
            commonAnnotations: { team: common, tier: common, argocd.argoproj.io/sync-options: Prune=true }
            service: { annotations: { team: network, tier: "" } }
            """);

        GetAnnotation(chart.Get("Service", Name), "team").ShouldBe("network");
        GetAnnotation(chart.Get("Service", Name), "tier").ShouldBe("");
        chart.Objects.Count(item => GetAnnotation(item, "team") != "common").ShouldBe(1);
        chart.OfKind("Secret").Select(secret => GetAnnotation(secret, "argocd.argoproj.io/sync-options")).ShouldBe(["Prune=false", "Prune=false"]);
        chart.Objects.Where(item => GetAnnotation(item, "helm.sh/hook") == "test").ShouldHaveSingleItem().Kind.ShouldBe("Pod");
    }

    [Fact]
    public async Task Every_image_can_be_pinned_by_digest()
    {
        var digest = $"sha256:{new string('a', 64)}";

        var chart = await tools.RenderAsync($$"""
            image: { digest: "{{digest}}" }
            redis: { image: { digest: "{{digest}}" }, replication: { enabled: true } }
            test: { image: { digest: "{{digest}}" } }
            """);

        chart.Pods.SelectMany(pod => pod.Containers).Select(container => container.Json.Text("image"))
            .ShouldBe([$"redis-locking-server@{digest}", $"redis@{digest}", $"redis@{digest}", $"curlimages/curl@{digest}"], ignoreOrder: true);
    }

    // With helm upgrade --reuse-values, values that the installed chart didn't define are absent. A null has the same effect.
    [Fact]
    public async Task Chart_renders_when_optional_values_are_absent()
    {
        var chart = await tools.RenderAsync("""
            extraVolumes: null
            extraVolumeMounts: null
            commonAnnotations: null
            redis: { image: { tag: '8.0', digest: null } }
            test: { image: { digest: null } }
            service: { type: LoadBalancer, loadBalancerSourceRanges: null }
            """);

        ChartRules.FindViolations(chart).ShouldBeEmpty();
        chart.GetPod("Deployment", Name).VolumeNames.ShouldBe(["tmp", "api-keys"]);
        chart.GetPod("StatefulSet", $"{Name}-redis").Containers.Single().Json.Text("image").ShouldBe("redis:8.0");
    }

    [Theory]
    [InlineData("null")]
    [InlineData("{ runAsUser: null, runAsGroup: null, fsGroup: null, seccompProfile: null }")]
    public async Task Pods_without_a_security_context_still_require_a_non_root_user(string context)
    {
        var chart = await tools.RenderAsync($$"""
            podSecurityContext: {{context}}
            redis: { podSecurityContext: null }
            """);

        chart.SchemaErrors.ShouldBeEmpty();
        chart.GetPod("Deployment", Name).Spec["securityContext"]!.ToJsonString().ShouldBe("""{"runAsNonRoot":true}""");
        chart.GetPod("StatefulSet", $"{Name}-redis").Spec["securityContext"]!.ToJsonString().ShouldBe("""{"runAsNonRoot":true}""");
        chart.GetPod("Pod", $"{Name}-test").Spec["securityContext"]!.AsObject().Select(field => field.Key).ShouldBe(["runAsNonRoot", "seccompProfile"]);
    }

    [Theory]
    [InlineData("startupProbe", """{"httpGet":{"path":"/healthz","port":"http"}}""")]
    [InlineData("livenessProbe", """{"httpGet":{"path":"/healthz","port":"http"}}""")]
    [InlineData("readinessProbe", """{"httpGet":{"path":"/readyz","port":"http"}}""")]
    [InlineData("resources", "{}")]
    public async Task Null_container_setting_selects_the_Kubernetes_defaults(string setting, string expected)
    {
        var chart = await tools.RenderAsync($"{setting}: null");

        chart.SchemaErrors.ShouldBeEmpty();
        chart.GetPod("Deployment", Name).Containers.Single().Json[setting]!.ToJsonString().ShouldBe(expected);
    }

    private static string? GetAnnotation(KubeObject item, string name) => item.Json["metadata"]!["annotations"].Text(name);
}
