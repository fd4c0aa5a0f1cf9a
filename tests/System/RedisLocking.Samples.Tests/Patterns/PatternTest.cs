using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Simulates two application instances, each with its own lock provider and store, on one Redis server.</summary>
public abstract class PatternTest : IAsyncLifetime
{
    private readonly List<IAsyncDisposable> _opened = [];

    protected PatternTest(RedisServerFixture redis)
    {
        var prefix = $"pattern-{Guid.NewGuid():N}";
        ILockProvider CreateLockProvider() => Track(new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = redis.Server.ConnectionString,
            KeyPrefix = prefix + "-locks",
            Deadlocks = { QuickVictim = true },
        }));
        IVersionedStore CreateStore() =>
            Track(new RedisVersionedStore(new RedisStoreOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = prefix + "-store" }));
        LocksA = CreateLockProvider();
        LocksB = CreateLockProvider();
        StoreA = CreateStore();
        StoreB = CreateStore();
    }

    protected ILockProvider LocksA { get; }

    protected ILockProvider LocksB { get; }

    protected IVersionedStore StoreA { get; }

    protected IVersionedStore StoreB { get; }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var resource in _opened)
            await resource.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private T Track<T>(T resource)
        where T : IAsyncDisposable
    {
        _opened.Add(resource);
        return resource;
    }
}
