using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests that the default values produce a usable installation, with two service pods and a persistent Redis server.</summary>
public sealed class DefaultInstallationTests(ChartTools tools)
{
    [Fact]
    public async Task Default_installation_has_two_service_pods_and_a_persistent_Redis()
    {
        var chart = await tools.RenderAsync();

        chart.Objects.Select(item => item.ToString()).ShouldBe(
            [
                "Deployment locks-redis-locking", "Service locks-redis-locking", "ServiceAccount locks-redis-locking", "Service locks-redis-locking-metrics",
                "NetworkPolicy locks-redis-locking", "PodDisruptionBudget locks-redis-locking", "Secret locks-redis-locking-api-keys",
                "StatefulSet locks-redis-locking-redis", "Service locks-redis-locking-redis", "ConfigMap locks-redis-locking-redis",
                "Secret locks-redis-locking-redis", "NetworkPolicy locks-redis-locking-redis", "Pod locks-redis-locking-test",
            ],
            ignoreOrder: true);
        chart.Get("Deployment", "locks-redis-locking").Spec!["replicas"]!.GetValue<int>().ShouldBe(2);
        var volumeClaim = chart.Get("StatefulSet", "locks-redis-locking-redis").Spec!["volumeClaimTemplates"].Items().Single();
        volumeClaim["spec"]!["resources"]!["requests"].Text("storage").ShouldBe("1Gi");
        var redisConfiguration = chart.Get("ConfigMap", "locks-redis-locking-redis").Data["redis.conf"];
        redisConfiguration.Split('\n').Where(line => !line.StartsWith('#')).ShouldBe(
            [
                "port 6379", "dir /data", "save \"\"", "appendonly yes", "appendfsync everysec", "maxmemory 192mb", "maxmemory-policy noeviction",
                "client-output-buffer-limit normal 64mb 0 0", "",
            ]);
    }

    [Fact]
    public async Task Default_network_policy_admits_the_namespace_and_monitoring()
    {
        var rules = (await tools.RenderAsync()).Get("NetworkPolicy", "locks-redis-locking").Spec!["ingress"].Items().ToList();

        rules.Select(rule => rule["ports"]![0].Text("port")).ShouldBe(["http", "metrics"]);
        rules[0]["from"]![0]!.ToJsonString().ShouldBe("""{"podSelector":{}}""");
        rules[1]["from"].Items().Single().ToJsonString().ShouldBe("""{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"monitoring"}}}""");
    }

    [Theory]
    [InlineData("{}", "53/UDP 53/TCP 5353/UDP 5353/TCP")]
    [InlineData("{ dnsPorts: null }", "53/UDP 53/TCP 5353/UDP 5353/TCP")]
    [InlineData("{ dnsPorts: [1053] }", "1053/UDP 1053/TCP")]
    public async Task Service_and_replicated_Redis_can_reach_the_DNS_ports(string egress, string ports)
    {
        var chart = await tools.RenderAsync($"{{ redis: {{ replication: {{ enabled: true }} }}, networkPolicy: {{ egress: {egress} }} }}");

        var portsOfEachPolicy =
            from policy in chart.OfKind("NetworkPolicy")
            let dnsPorts = policy.Spec!["egress"]![0]!["ports"].Items()
            select string.Join(' ', dnsPorts.Select(port => $"{port.Text("port")}/{port.Text("protocol")}"));
        portsOfEachPolicy.ShouldBe([ports, ports]);
    }

    [Theory]
    [InlineData(0, 40)]
    [InlineData(5, 45)]
    [InlineData(90, 130)]
    public async Task Termination_grace_period_exceeds_the_drain_delay(int drain, int grace)
    {
        var pod = (await tools.RenderAsync($"drainDelaySeconds: {drain}")).GetPod("Deployment", "locks-redis-locking");

        pod.Spec["terminationGracePeriodSeconds"]!.GetValue<int>().ShouldBe(grace);
        pod.Containers.Single().GetVariable("Service__DrainDelay").ShouldBe(TimeSpan.FromSeconds(drain).ToString("c"));
    }

    [Theory]
    [InlineData("replicas: 1", false)]
    [InlineData("replicas: 2", true)]
    [InlineData("{ replicas: 1, autoscaling: { enabled: true, minReplicas: 1 } }", true)]
    public async Task Disruption_budget_is_omitted_for_a_single_pod(string values, bool hasBudget) =>
        (await tools.RenderAsync(values)).OfKind("PodDisruptionBudget").Any().ShouldBe(hasBudget);

    [Fact]
    public async Task In_memory_store_uses_the_Recreate_strategy()
    {
        var chart = await tools.RenderAsync(Installation.All["memory"].Values);

        chart.Get("Deployment", "locks-redis-locking").Spec!["strategy"].Text("type").ShouldBe("Recreate");
    }

    [Fact]
    public async Task Service_pods_mount_only_the_key_hashes()
    {
        var pod = (await tools.RenderAsync()).GetPod("Deployment", "locks-redis-locking");

        var secret = pod.Volumes.Single(volume => volume["secret"] is not null)["secret"]!;
        secret.ToJsonString().ShouldBe("""{"secretName":"locks-redis-locking-api-keys","items":[{"key":"keys.json","path":"keys.json"}]}""");
    }

    [Fact]
    public async Task Release_name_that_looks_like_a_YAML_boolean_stays_a_string() =>
        (await tools.RenderAsync(release: "off")).SchemaErrors.ShouldBeEmpty();

    [Theory]
    [InlineData("locks", "locks-redis-locking")]
    [InlineData("redis-locking", "redis-locking")]
    [InlineData("a-release-whose-name-just-fits", "a-release-whose-name-just-fits-redis-locking")]
    public async Task Chart_name_is_not_appended_to_a_release_name_that_contains_it(string release, string name)
    {
        var rendered = await tools.RunHelmAsync(["template", release, RepositoryFolder.Chart, "--show-only", "templates/redis/stateful-set.yaml"]);

        rendered.ExitCode.ShouldBe(0, rendered.Errors);
        rendered.Output.ShouldContain($"\n  name: {name}-redis\n");
    }
}
