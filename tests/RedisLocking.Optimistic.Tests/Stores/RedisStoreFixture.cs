using System.Globalization;
using RedisLocking.Optimistic.Tests.History;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>
/// Provides a store on the servers of <see cref="VendorProfile.Selected"/>. Each test class has dedicated servers, and each test has a unique key
/// prefix.
/// </summary>
public sealed class RedisStoreFixture : StoreFixture
{
    // The first test starts the servers, because xUnit treats a skip during fixture initialization as a failure.
    private readonly Servers _servers = new();
    private int _testCount;

    public override Type StoreType => typeof(RedisVersionedStore);

    public override async ValueTask DisposeAsync()
    {
        await _servers.DisposeAsync();
        await base.DisposeAsync();
    }

    public override TestedStore Create()
    {
        var testId = "test-" + Interlocked.Increment(ref _testCount).ToString(CultureInfo.InvariantCulture);
        var server = _servers.Server;
        return new TestedRedisStore(server.ConnectionString, testId, partition: server.Profile.HasSlots ? testId : null);
    }

    private sealed class Servers() : SharedServerFixture<VendorRedis>(() => VendorRedis.StartAsync(VendorProfile.Selected))
    {
        protected override void CheckRunningTest() => RunningTest.RequireTier(TestTier.Redis, "uses a Redis");
    }
}

/// <summary>Wraps a Redis store on any topology.</summary>
/// <param name="connectionString">The connection string of the Redis server.</param>
/// <param name="testId">A unique ID that prefixes the keys of the test.</param>
/// <param name="partition">The partition that puts all entries in one hash slot, or null if the server has no slots.</param>
internal sealed class TestedRedisStore(string connectionString, string testId, string? partition) : TestedStore
{
    // On a busy machine, the first call of a new process can take much longer than the default deadline.
    private static readonly TimeSpan LongDeadline = TimeSpan.FromSeconds(30);

    private readonly RedisVersionedStore _store = CreateStore(connectionString, testId, partition);
    private readonly RedisVersionedStore _otherStore = CreateStore(connectionString, testId, partition);
    private readonly RedisLockProvider _locks = new(new RedisLockOptions
    {
        ConnectionString = connectionString,
        KeyPrefix = testId + "-locks",
        OperationDeadline = LongDeadline,
    });

    public override IVersionedStore Store => _store;

    public override IVersionedStore OtherStore => _otherStore;

    public override ILockProvider Locks => _locks;

    public override ILockAdministration Administration => _locks.Administration;

    public override LockName LockName => partition ?? "guard";

    public override async Task SkipRevisionsAsync(TimeSpan time)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(connectionString + ",connectTimeout=30000,asyncTimeout=30000");

        // With a partition, the revision key has a hash tag that depends on the slot, so search for it.
        var pattern = partition is null ? $"{testId}-store:revision" : $"{testId}-store:revision:{{*}}";
        var key = await redis.GetServers()
            .Where(server => !server.IsReplica)
            .ToAsyncEnumerable()
            .SelectMany(server => server.KeysAsync(pattern: pattern))
            .FirstAsync();
        await redis.GetDatabase().ScriptEvaluateAsync(StoreScripts.SkipRevisionsScript, [key], [(long)time.TotalMicroseconds]);
    }

    // Disposes the stores and the provider without waiting for leases that a test still holds.
    public override async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        await _otherStore.DisposeAsync();
        _locks.Dispose();
    }

    private static RedisVersionedStore CreateStore(string connectionString, string testId, string? partition) => new(new RedisStoreOptions
    {
        ConnectionString = connectionString,
        KeyPrefix = testId + "-store",
        Partition = partition,
        OperationDeadline = LongDeadline,
    });
}
