using System.Globalization;

namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>Provides a store on a cluster. The store uses a partition, so that all entries are in one hash slot.</summary>
public sealed class ClusterStoreFixture : StoreFixture
{
    private static int _testCount;
    private string? _connectionString;

    public override Type StoreType => typeof(RedisVersionedStore);

    public override async ValueTask InitializeAsync() => _connectionString = (await SharedCluster.GetAsync()).ConnectionString;

    public override TestedStore Create()
    {
        var testId = "test-" + Interlocked.Increment(ref _testCount).ToString(CultureInfo.InvariantCulture);
        return new TestedRedisStore(_connectionString!, testId, partition: testId);
    }
}
