using RedisLocking.Optimistic;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Vendors.Tests;

/// <summary>Runs a short check of each feature under the rules of one profile.</summary>
public abstract partial class FeatureChecks(VendorServers servers, VendorProfile profile) : IClassFixture<VendorServers>, IAsyncLifetime
{
    // On a busy machine, the first connection can take much longer than the default deadline.
    private static readonly TimeSpan LongDeadline = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private readonly string _prefix = $"t{Guid.NewGuid():N}";
    private readonly Stack<IDisposable> _opened = [];
    private VendorRedis _vendor = null!;

    internal VendorProfile Profile => profile;

    private protected RedisServer FirstPrimary => _vendor.Primaries[0];

    public async ValueTask InitializeAsync() => _vendor = await servers.GetAsync(profile, withReplicas: false);

    public ValueTask DisposeAsync()
    {
        while (_opened.TryPop(out var opened))
            opened.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Opens a provider that simulates a separate process.</summary>
    private protected RedisLockProvider OpenLocks(Action<RedisLockOptions>? configure = null)
    {
        var options = new RedisLockOptions { ConnectionString = _vendor.ConnectionString, KeyPrefix = _prefix, OperationDeadline = LongDeadline };
        configure?.Invoke(options);
        return DisposeAfterTest(new RedisLockProvider(options));
    }

    private protected RedisVersionedStore OpenStore(string? partition = null) =>
        DisposeAfterTest(new RedisVersionedStore(new RedisStoreOptions
        {
            ConnectionString = _vendor.ConnectionString,
            KeyPrefix = $"{_prefix}-store",
            Partition = partition,
            OperationDeadline = LongDeadline,
        }));

    /// <summary>Opens a store for the entries of one group. It uses a partition only if the server requires one.</summary>
    private RedisVersionedStore OpenStoreFor(string group) => OpenStore(profile == VendorProfile.EqualTags ? group : null);

    /// <summary>Opens an application-managed client.</summary>
    private async Task<ConnectionMultiplexer> OpenClientAsync() =>
        DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync($"{_vendor.ConnectionString},connectTimeout=30000,asyncTimeout=30000"));

    private T DisposeAfterTest<T>(T opened)
        where T : IDisposable
    {
        _opened.Push(opened);
        return opened;
    }

    /// <summary>Starts waiting for a held lock, and returns the pending acquisition after it's queued in Redis.</summary>
    private static async Task<Task<ILockLease>> QueueAsync(RedisLockProvider locks, IDistributedLock heldLock)
    {
        var wait = SeparateAsyncFlow.RunAsync(() => heldLock.AcquireAsync(LongDuration).AsTask());
        await Eventually.BecomesTrueAsync(
            async () => wait.IsCompleted || await locks.Administration.FindAsync(heldLock.Name) is { Waiters: 1 },
            "the waiter is in the queue");
        if (wait.IsCompleted)
            Assert.Fail($"The lock '{(await wait).Name}' was acquired although it is held.");
        return wait;
    }
}
