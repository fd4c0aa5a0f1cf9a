using static RedisLocking.TestSupport.VendorRule;

namespace RedisLocking.TestSupport;

/// <summary>What a client finds at the address of a service.</summary>
public enum VendorTopology
{
    /// <summary>One server, whatever is behind it.</summary>
    OneServer,

    /// <summary>A Cluster of three primaries.</summary>
    Cluster,

    /// <summary>A Cluster with one primary, which has all slots.</summary>
    ClusterOfOne,
}

/// <summary>The documented rules of a managed service, which <see cref="VendorRedis"/> imitates before a real Redis.</summary>
/// <param name="Name">Its name for <c>tests/run.sh servers</c>.</param>
/// <param name="Topology">What a client finds.</param>
/// <param name="Rules">Its restrictions.</param>
public sealed record VendorProfile(string Name, VendorTopology Topology, IReadOnlyList<VendorRule> Rules)
{
    // All services keep these for themselves.
    private static readonly VendorRule NoAdministration =
        Refuse("ACL DELUSER", "ACL SETUSER", "BGREWRITEAOF", "BGSAVE", "DEBUG", "MIGRATE", "PSYNC", "REPLICAOF", "SAVE", "SHUTDOWN", "SLAVEOF", "SYNC");

    // redis.io/docs/latest/operate/rs/references/compatibility/commands: server, cluster, connection
    private static readonly VendorRule[] RedisSoftware =
    [
        NoAdministration,
        Refuse("ACL LOG", "CLIENT PAUSE", "CLIENT REPLY", "CLIENT TRACKING", "CLUSTER COUNTKEYSINSLOT", "CLUSTER GETKEYSINSLOT", "CLUSTER MYID", "CLUSTER REPLICAS", "CLUSTER SHARDS", "LASTSAVE", "ROLE"),
        RefuseInScripts("ACL", "INFO"),
    ];

    /// <summary>No rule: the server as it is.</summary>
    public static VendorProfile Standalone { get; } = new("standalone", VendorTopology.OneServer, []);

    /// <summary>No rule: a Cluster as it is.</summary>
    public static VendorProfile Cluster { get; } = new("cluster", VendorTopology.Cluster, []);

    /// <summary>ElastiCache with cluster mode off (docs.aws.amazon.com/AmazonElastiCache/latest/dg/SupportedCommands.html).</summary>
    public static VendorProfile ElastiCache { get; } = new("elasticache", VendorTopology.OneServer, [NoAdministration, Refuse("CONFIG")]);

    /// <summary>ElastiCache with cluster mode on, and MemoryDB (docs.aws.amazon.com/memorydb/latest/devguide/restrictedcommands.html).</summary>
    public static VendorProfile ElastiCacheCluster { get; } = new("elasticache-cluster", VendorTopology.Cluster, ElastiCache.Rules);

    /// <summary>
    /// ElastiCache Serverless, which shows its shards as one node (SupportedCommands.html and BestPractices.Clients.Redis.LuaScripts.html). The
    /// refusal of TIME is not documented: users reported it in 2024 (github.com/otovo/redis-rate-limiters/pull/11).
    /// </summary>
    public static VendorProfile ElastiCacheServerless { get; } = new("elasticache-serverless", VendorTopology.ClusterOfOne,
    [
        .. ElastiCache.Rules,
        Refuse("ACL LOG", "CLIENT ID", "CLIENT INFO", "CLIENT KILL", "CLIENT LIST", "FCALL", "FUNCTION", "KEYS", "LASTSAVE", "LATENCY", "MEMORY", "OBJECT", "PSUBSCRIBE", "SLOWLOG", "WAIT"),
        RefuseInScripts("TIME"),
        NoScriptWithoutKeys,
        OtherSlotsAreRefusedInScripts,
    ]);

    /// <summary>Azure Cache for Redis, Basic to Premium, which is a plain Redis (learn.microsoft.com/azure/redis/architecture).</summary>
    public static VendorProfile AzureCache { get; } = new("azure-cache", VendorTopology.OneServer, [NoAdministration, Refuse("ACL", "CONFIG")]);

    /// <summary>Redis Cloud and Azure Managed Redis with one shard.</summary>
    public static VendorProfile RedisCloud { get; } = new("redis-cloud", VendorTopology.OneServer, [.. RedisSoftware, Refuse("CLUSTER")]);

    /// <summary>Both with several shards behind one endpoint, Azure's Enterprise policy (redis.io/docs/latest/operate/rs/databases/durability-ha/clustering).</summary>
    public static VendorProfile RedisCloudSharded { get; } = new("redis-cloud-sharded", VendorTopology.OneServer, [.. RedisCloud.Rules, OneSlotForEachCall, OtherSlotsAreMissingInScripts]);

    /// <summary>Both with the OSS Cluster API, Azure's OSS policy. A node that the client sees can have several shards.</summary>
    public static VendorProfile RedisCloudCluster { get; } = new("redis-cloud-cluster", VendorTopology.Cluster, [.. RedisSoftware, OtherSlotsAreRefusedInScripts]);

    /// <summary>Memorystore for Redis (cloud.google.com/memorystore/docs/redis/product-constraints).</summary>
    public static VendorProfile Memorystore { get; } = new("memorystore", VendorTopology.OneServer, [NoAdministration, Refuse("CLIENT", "CONFIG")]);

    /// <summary>Dragonfly's rule for scripts (dragonflydb.io/docs/managing-dragonfly/scripting). Its other differences are not imitated.</summary>
    public static VendorProfile Dragonfly { get; } = new("dragonfly", VendorTopology.OneServer, [DeclaredKeysOnly]);

    /// <summary>No known service: shards behind one endpoint that promise only to keep equal hash tags together.</summary>
    public static VendorProfile EqualTags { get; } = new("equal-tags", VendorTopology.OneServer, [OneTagForEachCall, OtherSlotsAreMissingInScripts]);

    public static IReadOnlyList<VendorProfile> All { get; } =
        [Standalone, Cluster, ElastiCache, ElastiCacheCluster, ElastiCacheServerless, AzureCache, RedisCloud, RedisCloudSharded, RedisCloudCluster, Memorystore, Dragonfly, EqualTags];

    /// <summary>The profile for the contracts: the one that the environment variable <c>REDIS_TEST_PROFILE</c> names, or <see cref="Standalone"/>.</summary>
    public static VendorProfile Chosen => Environment.GetEnvironmentVariable("REDIS_TEST_PROFILE") is { Length: > 0 } name
        ? All.FirstOrDefault(profile => profile.Name == name) ?? throw new InvalidOperationException($"There is no profile '{name}'. The profiles are: {string.Join(", ", All)}.")
        : Standalone;

    /// <summary>Whether the keys of one call must be in one hash slot.</summary>
    public bool HasSlots => Topology != VendorTopology.OneServer || Rules.Contains(OneSlotForEachCall) || Rules.Contains(OneTagForEachCall);

    public override string ToString() => Name;
}
