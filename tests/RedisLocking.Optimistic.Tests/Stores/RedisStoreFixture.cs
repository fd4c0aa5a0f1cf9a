using System.Globalization;
using RedisLocking.Optimistic.Tests.History;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>The store on the servers of <see cref="VendorProfile.Chosen"/>: private ones for each test class, and a key prefix of its own for each test.</summary>
public sealed class RedisStoreFixture : StoreFixture
{
    // A test starts them, because xunit takes a skip in the start of a fixture for a failure.
    private readonly Servers _servers = new();
    private int _tests;

    public override Type StoreType => typeof(RedisVersionedStore);

    public override async ValueTask DisposeAsync()
    {
        await _servers.DisposeAsync();
        await base.DisposeAsync();
    }

    public override TestedStore Create()
    {
        var test = "test-" + Interlocked.Increment(ref _tests).ToString(CultureInfo.InvariantCulture);
        var server = _servers.Server;
        return new TestedRedisStore(server.ConnectionString, test, partition: server.Profile.HasSlots ? test : null);
    }

    private sealed class Servers() : SharedServerFixture<VendorRedis>(() => VendorRedis.StartAsync(VendorProfile.Chosen))
    {
        protected override void CheckRunningTest() => RunningTest.Needs(TestTier.Redis, "uses a Redis");
    }
}

/// <summary>The store in Redis, whichever topology it has.</summary>
internal sealed class TestedRedisStore(string connectionString, string test, string? partition) : TestedStore
{
    // On a busy machine a process that has just started may need many times the usual deadline for its first call.
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    private readonly RedisVersionedStore _store = Make(connectionString, test, partition);
    private readonly RedisVersionedStore _otherStore = Make(connectionString, test, partition);
    private readonly RedisLockProvider _locks = new(new RedisLockOptions { ConnectionString = connectionString, KeyPrefix = test + "-locks", OperationDeadline = Generous });

    public override IVersionedStore Store => _store;

    public override IVersionedStore OtherStore => _otherStore;

    public override ILockProvider Locks => _locks;

    public override ILockAdministration Administration => _locks.Administration;

    public override LockName LockName => partition ?? "guard";

    public override async Task SkipRevisionsAsync(TimeSpan time)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(connectionString + ",connectTimeout=30000,asyncTimeout=30000");
        var pattern = partition is null ? $"{test}-store:revision" : $"{test}-store:revision:{{*}}";
        var key = await redis.GetServers().Where(server => !server.IsReplica).ToAsyncEnumerable().SelectMany(server => server.KeysAsync(pattern: pattern)).FirstAsync();
        await redis.GetDatabase().ScriptEvaluateAsync(StoreScripts.Skip, [key], [(long)time.TotalMicroseconds]);
    }

    // Without waiting for leases that a test has left held.
    public override async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        await _otherStore.DisposeAsync();
        _locks.Dispose();
    }

    private static RedisVersionedStore Make(string connectionString, string test, string? partition) => new(new RedisStoreOptions
    {
        ConnectionString = connectionString,
        KeyPrefix = test + "-store",
        Partition = partition,
        OperationDeadline = Generous,
    });
}
