using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

/// <summary>
/// Provides the servers that all checks of one profile share. The checks run sequentially, so a check can restart the servers. The few checks that
/// need replicas use separate servers, because every client connects to every cluster node.
/// </summary>
public sealed class VendorServers : IAsyncDisposable
{
    // The key indicates whether the servers have replicas.
    private readonly Dictionary<bool, Task<VendorRedis>> _started = [];

    public Task<VendorRedis> GetAsync(VendorProfile profile, bool withReplicas)
    {
        if (!_started.TryGetValue(withReplicas, out var started))
        {
            started = VendorRedis.StartAsync(profile, withReplicas);
            _started[withReplicas] = started;
        }

        return started;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var started in _started.Values.Where(started => started.IsCompletedSuccessfully))
            await (await started).DisposeAsync();
    }
}
