using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>Tests that invalid values are rejected with a message that identifies the problem.</summary>
public sealed class InvalidValuesTests(ChartTools tools)
{
    private const string Hash = "sha256:0000000000000000000000000000000000000000000000000000000000000000";

    /// <summary>Gets combinations of values that are invalid together, and the expected messages.</summary>
    public static TheoryData<string, string> IncompatibleValues => new()
    {
        { "store: memory", "replicas=2 starts multiple instances that do not share locks. Set replicas=1, or store=embedded." },
        { "{ store: memory, replicas: 1, autoscaling: { enabled: true } }", "Set autoscaling.enabled=false, or store=embedded." },
        { "extraEnv: [{ name: RedisLocking__KeyPrefix, value: shop }]", "Set locks.keyPrefix instead" },
        { "{ store: memory, replicas: 1, locks: { restartHoldOff: '00:01:00' } }", "require Redis, which store=memory does not use" },
        { "locks: { ttl: 0s }", "locks.ttl is 0s. Set it to a duration from 100ms to 24h." },
        { "locks: { ttl: 99ms }", "locks.ttl is 99ms." },
        { "locks: { ttl: '00:00:00.05' }", "locks.ttl is 00:00:00.05." },
        { "locks: { ttl: 23h60min1ms }", "locks.ttl is 23h60min1ms." },
        { "locks: { ttl: 24.5h }", "locks.ttl is 24.5h." },
        { "locks: { ttl: 2m, restartHoldOff: '00:01:59' }", "locks.ttl is 2m, which is longer than locks.restartHoldOff." },
        { "locks: { restartHoldOff: 29s }", "locks.ttl is 30s, which is longer than locks.restartHoldOff." },
        { "locks: { restartHoldOff: 999ms }", "locks.restartHoldOff is 999ms. Set it to a duration from 1s to 24h." },
        { "locks: { operationDeadline: 61sec }", "locks.operationDeadline is 61sec. Set it to a duration from 10ms to 1m." },
        { "locks: { replicaAcks: 1 }", "the embedded Redis has none, so no lock could be acquired" },
        { "{ redis: { replication: { enabled: true } }, locks: { replicaAcks: 3 } }", "locks.replicaAcks is at most 2" },
        { "redis: { replication: { enabled: true }, persistence: { enabled: false } }", "requires redis.persistence.enabled=true" },
        { "{ store: memory, replicas: 1, redis: { replication: { enabled: true } } }", "store=memory does not use. Set store=embedded." },
        { "{ store: memory, replicas: 1, limits: { valuesMemory: 50% } }", "limits.valuesMemory requires Redis" },
        { "redis: { maxMemory: 1gb }", "Set redis.resources.limits.memory to 1152Mi or more." },
        { "redis: { maxMemory: 1gb, resources: { limits: { memory: 1G } } }", "redis.maxMemory=1gb does not fit" },
        { "redis: { maxMemory: 512mb, resources: { limits: { memory: 0.5Gi } } }", "redis.maxMemory=512mb does not fit" },
        { "redis: { resources: { limits: { memory: 200000000 } } }", "redis.maxMemory=192mb does not fit" },
        { $"apiKeys: {{ keys: [{{ name: ci, hash: '{Hash}', scopes: [lock], prefixes: [] }}] }}", "the key \"ci\" has an empty list of prefixes" },
        { "store: external", "requires externalRedis.hosts (host:port), or a Secret with a connection string" },
        { "externalRedis: { hosts: ['a:6379'] }", "store=embedded does not use it. Set store=external." },
        { "{ store: external, externalRedis: { hosts: ['a:1', 'b:1'] } }", "Set topology to sentinel or cluster." },
        { "{ store: external, externalRedis: { hosts: ['a:1'], topology: sentinel } }", "requires externalRedis.sentinel.masterName" },
        { "{ store: external, externalRedis: { hosts: ['a:1'], sentinel: { masterName: m } } }", "masterName requires externalRedis.topology=sentinel" },
        { "{ store: external, externalRedis: { hosts: ['a:1'], tls: { caSecret: ca } } }", "require externalRedis.tls.enabled=true" },
        { "{ store: external, externalRedis: { hosts: ['a:1'], auth: { passwordAsFile: true } } }", "passwordAsFile mounts a key from a Secret" },
        { "{ store: external, externalRedis: { auth: { connectionStringKey: c } } }", "Set externalRedis.auth.existingSecret" },
        { "{ store: external, externalRedis: { hosts: ['a:1'], auth: { existingSecret: s, connectionStringKey: c } } }", "Omit externalRedis.hosts" },
        { "{ store: external, externalRedis: { auth: { existingSecret: s, connectionStringKey: c } } }", "Specify them in externalRedis.ports" },
        { $"apiKeys: {{ existingSecret: s, keys: [{{ name: a, hash: '{Hash}', scopes: [lock] }}] }}", "with apiKeys.keys. Set only one of them" },
        { "apiKeys: { existingSecret: s, allowAnonymous: true }", "allowAnonymous=true disables authentication" },
        { "apiKeys: { generateAdmin: false }", "No client could access the service" },
        { $"apiKeys: {{ keys: [{{ name: admin, hash: '{Hash}', scopes: [lock] }}] }}", "two keys have the name \"admin\"" },
        { "autoscaling: { enabled: true, minReplicas: 5, maxReplicas: 4 }", "autoscaling.minReplicas is greater than autoscaling.maxReplicas" },
        { "podDisruptionBudget: { minAvailable: 1 }", "are mutually exclusive. Set one of them to null" },
        { "podDisruptionBudget: { minAvailable: 2, maxUnavailable: null }", "minAvailable=2 with 2 service instances would prevent node drains" },
        { "podDisruptionBudget: { maxUnavailable: null }", "requires maxUnavailable or minAvailable" },
        { "ingress: { enabled: true }", "requires ingress.hosts" },
        { "metrics: { enabled: false, serviceMonitor: { enabled: true } }", "metrics.serviceMonitor.enabled=true requires metrics.enabled=true" },
        { "metrics: { port: 8080 }", "is already used by the service" },
    };

    /// <summary>Gets individual values that the schema rejects, and the expected messages.</summary>
    public static TheoryData<string, string> SchemaViolations => new()
    {
        { "stor: memory", "additional properties 'stor' not allowed" },
        { "redis: { auth: { password: hunter2 } }", "at '/redis/auth': additional properties 'password' not allowed" },
        { "store: disk", "at '/store': value must be one of 'embedded', 'external', 'memory'" },
        { "limits: { maxWait: '00:11:00' }", "at '/limits/maxWait': '00:11:00' does not match pattern" },
        { "replicas: many", "at '/replicas': got string, want integer" },
        { "limits: { maxWait: 601s }", "at '/limits/maxWait': '601s' does not match pattern" },
        { "locks: { ttl: '30' }", "at '/locks/ttl': '30' does not match pattern" },
        { "locks: { ttl: '0:30' }", "at '/locks/ttl': '0:30' does not match pattern" },
        { "externalRedis: { hosts: [redis.example] }", "at '/externalRedis/hosts/0': 'redis.example' does not match pattern" },
        { "externalRedis: { hosts: ['a:1,password=x'] }", "at '/externalRedis/hosts/0'" },
        { "apiKeys: { keys: [{ name: a, hash: plain, scopes: [lock] }] }", "at '/apiKeys/keys/0/hash'" },
        { $"apiKeys: {{ keys: [{{ name: a, hash: '{Hash}', scopes: [write] }}] }}", "must be one of 'lock', 'read', 'store', 'store-read', 'admin'" },
        { $"apiKeys: {{ keys: [{{ name: a, hash: '{Hash}', scopes: [lock], prefixes: null }}] }}", "at '/apiKeys/keys/0/prefixes'" },
        { "podSecurityContext: { runAsUser: 0 }", "at '/podSecurityContext/runAsUser': minimum: got 0, want 1" },
        { "podSecurityContext: { runAsNonRoot: false }", "additional properties 'runAsNonRoot' not allowed" },
        { "redis: { maxMemory: 100Mi }", "at '/redis/maxMemory'" },
        { "networkPolicy: { clients: [{}] }", "at '/networkPolicy/clients/0'" },
        { "networkPolicy: { egress: { dnsPorts: [] } }", "at '/networkPolicy/egress/dnsPorts'" },
        { "podDisruptionBudget: { maxUnavailable: 0 }", "at '/podDisruptionBudget/maxUnavailable'" },
        { "extraVolumes: [{ emptyDir: {} }]", "at '/extraVolumes/0': missing property 'name'" },
        { "extraVolumeMounts: [{ name: files }]", "at '/extraVolumeMounts/0': missing property 'mountPath'" },
        { "service: { loadBalancerSourceRanges: [10.0.0.1] }", "at '/service/loadBalancerSourceRanges/0'" },
        { "redis: { image: { digest: latest } }", "at '/redis/image/digest'" },
        { "otlp: { endpoint: 'collector:4317' }", "at '/otlp/endpoint'" },
    };

    [Theory]
    [MemberData(nameof(IncompatibleValues))]
    public async Task Incompatible_values_are_rejected(string values, string expected)
    {
        var rejected = await tools.TryRenderAsync(values);

        rejected.ExitCode.ShouldNotBe(0);
        rejected.Errors.ShouldContain("The following values are invalid or conflict with each other:");
        rejected.Errors.ShouldContain(expected);
    }

    [Theory]
    [MemberData(nameof(SchemaViolations))]
    public async Task Value_that_violates_the_schema_is_rejected(string values, string expected)
    {
        var rejected = await tools.TryRenderAsync(values);

        rejected.ExitCode.ShouldNotBe(0);
        rejected.Errors.ShouldContain("values don't meet the specifications of the schema");
        rejected.Errors.ShouldContain(expected);
    }

    [Theory]
    [InlineData("redis: { resources: { limits: { memory: 256Mi } } }")]
    [InlineData("redis: { maxMemory: 1gb, resources: { limits: { memory: 2000000000 } } }")]
    [InlineData("redis: { maxMemory: 1gb, resources: { limits: null } }")]
    [InlineData("redis: { maxMemory: 1gb, resources: null }")]
    public async Task Redis_maxMemory_within_the_container_limit_is_accepted(string values) => (await tools.RenderAsync(values)).SchemaErrors.ShouldBeEmpty();

    [Theory]
    [InlineData("locks: { ttl: 0.1s, operationDeadline: 10ms, restartHoldOff: 1s }")]
    [InlineData("locks: { ttl: '1.00:00:00', operationDeadline: '0:01:00', restartHoldOff: 23h59m60s }")]
    [InlineData("locks: { ttl: '08:09:09', restartHoldOff: 29349s }")]
    public async Task Duration_at_its_limit_is_accepted(string values) => (await tools.RenderAsync(values)).SchemaErrors.ShouldBeEmpty();

    [Fact]
    public async Task All_incompatible_values_are_reported_together()
    {
        var rejected = await tools.TryRenderAsync("{ store: memory, apiKeys: { generateAdmin: false }, metrics: { port: 8080 } }");

        rejected.Errors.Split('\n').Count(line => line.StartsWith("  - ", StringComparison.Ordinal)).ShouldBe(3);
    }
}
