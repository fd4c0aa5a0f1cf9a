using static RedisLocking.TestSupport.VendorRule;

namespace RedisLocking.TestSupport;

/// <summary>Specifies the topology that a service exposes to clients.</summary>
public enum VendorTopology
{
    /// <summary>A single endpoint that behaves as one server, regardless of how it's implemented.</summary>
    OneServer,

    /// <summary>A Cluster of three primaries.</summary>
    Cluster,

    /// <summary>A Cluster with one primary, which has all slots.</summary>
    ClusterOfOne,
}

/// <summary>Describes the documented restrictions of a managed service, which <see cref="VendorRedis"/> simulates in front of a real Redis server.</summary>
/// <param name="Name">The profile name for <c>tests/run.sh servers</c>.</param>
/// <param name="Topology">The topology that clients see.</param>
/// <param name="Rules">The restrictions of the service.</param>
public sealed record VendorProfile(string Name, VendorTopology Topology, IReadOnlyList<VendorRule> Rules)
{
    // The administrative commands that all of the managed services block.
    private static readonly VendorRule NoAdministration =
        Reject("ACL DELUSER", "ACL SETUSER", "BGREWRITEAOF", "BGSAVE", "DEBUG", "MIGRATE", "PSYNC", "REPLICAOF", "SAVE", "SHUTDOWN", "SLAVEOF", "SYNC");

    // redis.io/docs/latest/operate/rs/references/compatibility/commands: server, cluster, connection
    private static readonly VendorRule[] RedisSoftware =
    [
        NoAdministration,
        Reject(
            "ACL LOG",
            "CLIENT PAUSE",
            "CLIENT REPLY",
            "CLIENT TRACKING",
            "CLUSTER COUNTKEYSINSLOT",
            "CLUSTER GETKEYSINSLOT",
            "CLUSTER MYID",
            "CLUSTER REPLICAS",
            "CLUSTER SHARDS",
            "LASTSAVE",
            "ROLE"),
        RejectInScripts("ACL", "INFO"),
    ];

    /// <summary>Gets the profile for an unrestricted standalone server.</summary>
    public static VendorProfile Standalone { get; } = new("standalone", VendorTopology.OneServer, []);

    /// <summary>Gets the profile for an unrestricted cluster.</summary>
    public static VendorProfile Cluster { get; } = new("cluster", VendorTopology.Cluster, []);

    /// <summary>Gets the profile for ElastiCache with cluster mode disabled (docs.aws.amazon.com/AmazonElastiCache/latest/dg/SupportedCommands.html).</summary>
    public static VendorProfile ElastiCache { get; } = new("elasticache", VendorTopology.OneServer, [NoAdministration, Reject("CONFIG")]);

    /// <summary>
    /// Gets the profile for ElastiCache with cluster mode enabled and for MemoryDB
    /// (docs.aws.amazon.com/memorydb/latest/devguide/restrictedcommands.html).
    /// </summary>
    public static VendorProfile ElastiCacheCluster { get; } = new("elasticache-cluster", VendorTopology.Cluster, ElastiCache.Rules);

    /// <summary>
    /// Gets the profile for ElastiCache Serverless, which exposes its shards as one node (SupportedCommands.html and
    /// BestPractices.Clients.Redis.LuaScripts.html). The rejection of TIME isn't documented, but users reported it in 2024
    /// (github.com/otovo/redis-rate-limiters/pull/11).
    /// </summary>
    public static VendorProfile ElastiCacheServerless { get; } = new("elasticache-serverless", VendorTopology.ClusterOfOne,
    [
        .. ElastiCache.Rules,
        Reject(
            "ACL LOG",
            "CLIENT ID",
            "CLIENT INFO",
            "CLIENT KILL",
            "CLIENT LIST",
            "FCALL",
            "FUNCTION",
            "KEYS",
            "LASTSAVE",
            "LATENCY",
            "MEMORY",
            "OBJECT",
            "PSUBSCRIBE",
            "SLOWLOG",
            "WAIT"),
        RejectInScripts("TIME"),
        NoScriptWithoutKeys,
        OtherSlotsAreRejectedInScripts,
    ]);

    /// <summary>
    /// Gets the profile for the Basic to Premium tiers of Azure Cache for Redis, which run standard Redis
    /// (learn.microsoft.com/azure/redis/architecture).
    /// </summary>
    public static VendorProfile AzureCache { get; } = new("azure-cache", VendorTopology.OneServer, [NoAdministration, Reject("ACL", "CONFIG")]);

    /// <summary>Gets the profile for Redis Cloud and Azure Managed Redis with one shard.</summary>
    public static VendorProfile RedisCloud { get; } = new("redis-cloud", VendorTopology.OneServer, [.. RedisSoftware, Reject("CLUSTER")]);

    /// <summary>
    /// Gets the profile for Redis Cloud and Azure Managed Redis (Enterprise policy) with multiple shards behind one endpoint
    /// (redis.io/docs/latest/operate/rs/databases/durability-ha/clustering).
    /// </summary>
    public static VendorProfile RedisCloudSharded { get; } = new(
        "redis-cloud-sharded",
        VendorTopology.OneServer,
        [.. RedisCloud.Rules, OneSlotForEachCall, OtherSlotsAreMissingInScripts]);

    /// <summary>Gets the profile for Redis Cloud and Azure Managed Redis (OSS policy) with the OSS Cluster API. A node can have multiple shards.</summary>
    public static VendorProfile RedisCloudCluster { get; } = new(
        "redis-cloud-cluster",
        VendorTopology.Cluster,
        [.. RedisSoftware, OtherSlotsAreRejectedInScripts]);

    /// <summary>Gets the profile for Memorystore for Redis (cloud.google.com/memorystore/docs/redis/product-constraints).</summary>
    public static VendorProfile Memorystore { get; } = new("memorystore", VendorTopology.OneServer, [NoAdministration, Reject("CLIENT", "CONFIG")]);

    /// <summary>
    /// Gets the profile for Dragonfly's script restriction (dragonflydb.io/docs/managing-dragonfly/scripting). Other differences aren't simulated.
    /// </summary>
    public static VendorProfile Dragonfly { get; } = new("dragonfly", VendorTopology.OneServer, [DeclaredKeysOnly]);

    /// <summary>Gets the profile for a hypothetical sharded service that guarantees only that keys with equal hash tags are on the same shard.</summary>
    public static VendorProfile EqualTags { get; } = new("equal-tags", VendorTopology.OneServer, [OneTagForEachCall, OtherSlotsAreMissingInScripts]);

    public static IReadOnlyList<VendorProfile> All { get; } =
        [
            Standalone, Cluster, ElastiCache, ElastiCacheCluster, ElastiCacheServerless, AzureCache, RedisCloud, RedisCloudSharded, RedisCloudCluster,
            Memorystore, Dragonfly, EqualTags,
        ];

    /// <summary>Gets the profile for contract tests, which <c>REDIS_TEST_PROFILE</c> specifies. The default is <see cref="Standalone"/>.</summary>
    public static VendorProfile Selected
    {
        get
        {
            var name = Environment.GetEnvironmentVariable("REDIS_TEST_PROFILE");
            if (string.IsNullOrEmpty(name))
                return Standalone;

            return All.FirstOrDefault(profile => profile.Name == name)
                ?? throw new InvalidOperationException($"There is no profile '{name}'. The profiles are: {string.Join(", ", All)}.");
        }
    }

    /// <summary>Gets a value indicating whether the keys of one call must be in the same hash slot.</summary>
    public bool HasSlots => Topology != VendorTopology.OneServer || Rules.Contains(OneSlotForEachCall) || Rules.Contains(OneTagForEachCall);

    public override string ToString() => Name;
}
