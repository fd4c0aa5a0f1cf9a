using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(SharedCluster))]

namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>Provides a cluster that all test classes share. It starts on first use.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private static readonly Lazy<Task<RedisCluster>> Cluster = new(RedisCluster.StartAsync);

    public static Task<RedisCluster> GetAsync() => Cluster.Value;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (Cluster.IsValueCreated)
            await (await Cluster.Value).DisposeAsync();
    }
}
