using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract class ChecksWithoutSlots(VendorServers servers, VendorProfile profile) : FeatureChecks(servers, profile)
{
    [Fact]
    public Task With_RestartHoldOff_a_new_server_grants_locks_immediately_and_a_promoted_server_does_not() => CheckInitializationAndPromotionAsync();
}

public abstract class ChecksWithSlots(VendorServers servers, VendorProfile profile) : FeatureChecks(servers, profile)
{
    // This test makes calls for each of the 16,384 slots, and takes longer than all other checks combined.
    [Fact]
    [Tier.Campaign]
    public Task With_RestartHoldOff_a_new_server_grants_locks_immediately_and_a_promoted_server_does_not() => CheckInitializationAndPromotionAsync();
}

public sealed class StandaloneTests(VendorServers servers) : ChecksWithoutSlots(servers, VendorProfile.Standalone);

public sealed class ClusterTests(VendorServers servers) : ChecksWithSlots(servers, VendorProfile.Cluster);

public sealed class ElastiCacheTests(VendorServers servers) : ChecksWithoutSlots(servers, VendorProfile.ElastiCache);

public sealed class ElastiCacheClusterTests(VendorServers servers) : ChecksWithSlots(servers, VendorProfile.ElastiCacheCluster);

public sealed class ElastiCacheServerlessTests(VendorServers servers) : ChecksWithSlots(servers, VendorProfile.ElastiCacheServerless);

public sealed class AzureCacheTests(VendorServers servers) : ChecksWithoutSlots(servers, VendorProfile.AzureCache);

public sealed class RedisCloudTests(VendorServers servers) : ChecksWithoutSlots(servers, VendorProfile.RedisCloud);

public sealed class RedisCloudShardedTests(VendorServers servers) : ChecksWithSlots(servers, VendorProfile.RedisCloudSharded);

public sealed class RedisCloudClusterTests(VendorServers servers) : ChecksWithSlots(servers, VendorProfile.RedisCloudCluster);

public sealed class MemorystoreTests(VendorServers servers) : ChecksWithoutSlots(servers, VendorProfile.Memorystore);

public sealed class DragonflyTests(VendorServers servers) : ChecksWithoutSlots(servers, VendorProfile.Dragonfly);

public sealed class EveryProfileIsChecked
{
    [Fact]
    public void Every_profile_has_a_test_class()
    {
        var classes = typeof(FeatureChecks).Assembly.GetTypes().Where(type => type.IsSealed && type.IsSubclassOf(typeof(FeatureChecks)));

        var instances = classes.Select(type => (FeatureChecks)Activator.CreateInstance(type, new VendorServers())!);
        instances.Select(instance => instance.Profile).ShouldBe(VendorProfile.All, ignoreOrder: true);
    }
}
