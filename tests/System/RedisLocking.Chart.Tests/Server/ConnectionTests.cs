using System.Globalization;
using RedisLocking.Chart.Tests.Installations;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Tests the connection string and the egress ports for each store topology.</summary>
public sealed class ConnectionTests(ChartTools tools)
{
    private const string Node = "locks-redis-locking-redis-node";

    public static TheoryData<string, string?, int[]> Topologies => new()
    {
        { "default", "locks-redis-locking-redis:6379,password=$(REDIS_PASSWORD)", [6379] },
        { "replicated", $"{Node}-0:26379,{Node}-1:26379,{Node}-2:26379,serviceName=locks,password=$(REDIS_PASSWORD)", [6379, 26379] },
        { "memory", null, [] },
        { "external standalone", "redis.example:6380", [6380] },
        { "external standalone with a password and TLS", "10.0.0.7:6380,password=$(REDIS_PASSWORD),ssl=true,sslHost=redis.example", [6380] },
        { "a password file", "redis.example:6380", [6380] },
        { "external sentinel", "s1:26379,s2:26379,s3:26379,serviceName=mymaster,password=$(REDIS_PASSWORD)", [26379, 6379] },
        { "external cluster", "n1:7000,n2:7000,n3:7001", [7000, 7001, 7002] },
        { "a connection string", null, [6379] },
    };

    [Theory]
    [MemberData(nameof(Topologies))]
    public async Task Service_gets_the_Redis_connection_string_and_matching_egress_ports(string name, string? connectionString, int[] ports)
    {
        var chart = await tools.RenderAsync(Installation.All[name].Values);

        chart.GetPod("Deployment", "locks-redis-locking").Containers.Single().GetVariable("Redis__ConnectionString").ShouldBe(connectionString);
        var egressPorts = chart.Get("NetworkPolicy", "locks-redis-locking").Spec!["egress"].Items()
            .SelectMany(rule => rule["ports"].Items())
            .Select(port => int.Parse(port.Text("port")!, CultureInfo.InvariantCulture));
        egressPorts.Where(port => !IsDnsPort(port)).ShouldBe(ports);

        static bool IsDnsPort(int port) => port is 53 or 5353;
    }

    [Theory]
    [InlineData("default", null, "75%")]
    [InlineData("replicated", "1", "75%")]
    [InlineData("external standalone", null, null)]
    [InlineData("memory", null, null)]
    public async Task Embedded_Redis_sets_a_memory_limit_and_replica_acks_when_replicated(string name, string? acks, string? memoryLimit)
    {
        var server = (await tools.RenderAsync(Installation.All[name].Values)).GetPod("Deployment", "locks-redis-locking").Containers.Single();

        server.GetVariable("Redis__ReplicaAcks").ShouldBe(acks);
        server.GetVariable("Store__MemoryLimit").ShouldBe(memoryLimit);
    }

    [Fact]
    public async Task Connection_string_can_come_from_a_Secret()
    {
        var chart = await tools.RenderAsync(Installation.All["a connection string"].Values);

        var container = chart.GetPod("Deployment", "locks-redis-locking").Containers.Single();
        var connectionString = container.Environment.Single(variable => variable.Text("name") == "Redis__ConnectionString");
        connectionString["valueFrom"]!["secretKeyRef"]!.ToJsonString().ShouldBe("""{"name":"credentials","key":"connection"}""");
    }

    [Theory]
    [InlineData("hosts: ['a:1'], auth: { existingSecret: s, passwordKey: p, passwordAsFile: true }")]
    [InlineData("ports: [1], auth: { existingSecret: s, passwordKey: p, passwordAsFile: true, connectionStringKey: c }")]
    public async Task Password_file_is_mounted_without_subPath_so_that_it_updates(string externalRedis)
    {
        var pod = (await tools.RenderAsync($$"""{ store: external, externalRedis: { {{externalRedis}} } }""")).GetPod("Deployment", "locks-redis-locking");
        var container = pod.Containers.Single();

        var mount = container.Mounts.Single(candidate => candidate.Text("name") == "redis-password");
        var secret = pod.Volumes.Single(candidate => candidate.Text("name") == "redis-password")["secret"]!;
        var item = secret["items"].Items().Single();
        secret.Text("secretName").ShouldBe("s");
        item.Text("key").ShouldBe("p");
        mount["subPath"].ShouldBeNull();
        container.GetVariable("Redis__PasswordFile").ShouldBe($"{mount.Text("mountPath")}/{item.Text("path")}");
        container.Environment.Select(variable => variable.Text("name")).ShouldNotContain("REDIS_PASSWORD");
    }

    [Theory]
    [InlineData("http://collector:4318", 4318)]
    [InlineData("https://otlp.example/v1", 443)]
    [InlineData("http://otlp.example", 80)]
    public async Task Network_policy_opens_the_port_of_the_OTLP_endpoint(string endpoint, int port)
    {
        var chart = await tools.RenderAsync($$"""{ store: memory, replicas: 1, otlp: { endpoint: "{{endpoint}}" } }""");

        var otlpRule = chart.Get("NetworkPolicy", "locks-redis-locking").Spec!["egress"].Items().Last();
        otlpRule["ports"]![0]!["port"]!.GetValue<int>().ShouldBe(port);
    }
}
