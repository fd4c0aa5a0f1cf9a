using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

/// <summary>
/// The servers that all checks of one profile share. These checks run one after the other, so a check may restart them. The few that need
/// replicas have servers of their own, because every client connects to every node of a Cluster.
/// </summary>
public sealed class VendorServers : IAsyncDisposable
{
    private readonly Dictionary<bool, Task<VendorRedis>> _started = [];

    public Task<VendorRedis> StartedAsync(VendorProfile profile, bool withReplicas) =>
        _started.TryGetValue(withReplicas, out var started) ? started : _started[withReplicas] = VendorRedis.StartAsync(profile, withReplicas);

    public async ValueTask DisposeAsync()
    {
        foreach (var started in _started.Values.Where(started => started.IsCompletedSuccessfully))
            await (await started).DisposeAsync();
    }
}
