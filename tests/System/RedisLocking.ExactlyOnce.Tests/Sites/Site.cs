using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Sites;

/// <summary>Runs two instances of the shop with a dedicated Redis server and database. The tests of a class use it sequentially.</summary>
public abstract class Site(Database database) : IAsyncLifetime
{
    private readonly Stack<IAsyncDisposable> _owned = new();
    private RedisServer _redis = null!;
    private string[] _settings = [];
    private ShopServer? _victim;

    /// <summary>Gets the instance that is never paused or killed.</summary>
    internal ShopServer Survivor { get; private set; } = null!;

    protected virtual string AssemblyPath => typeof(User).Assembly.Location;

    public virtual async ValueTask InitializeAsync()
    {
        _redis = DisposeAfterTests(await RedisServer.StartAsync());
        var connectionString = await StartDatabaseAsync();
        _settings = GetSettings($"{_redis.Endpoint}", connectionString);
        Survivor = await StartShopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        while (_owned.TryPop(out var owned))
            await owned.DisposeAsync();
    }

    /// <summary>Returns whether the transaction of an instance that is paused at this point blocks all writers until the instance resumes.</summary>
    internal virtual bool IsBlockedByStop(StopPoint point) => false;

    /// <summary>Returns the instance to pause or kill. Starting an instance is the most expensive step, so only a killed one is replaced.</summary>
    internal async Task<ShopServer> GetVictimAsync()
    {
        if (_victim is null || _victim.Process.HasExited)
            _victim = await StartShopAsync();
        _victim.Process.Resume(); // A test that failed may have left it stopped.
        return _victim;
    }

    internal async Task<bool> HasLocksAsync() => (await _redis.CliAsync("KEYS", "*locks:{*}")).Texts.Count > 0;

    internal Task DeleteLockAsync(string name) => _redis.CliAsync("DEL", $"locks:{{{name}}}");

    internal Task WaitUntilLocksAreFreeAsync() => Eventually.BecomesTrueAsync(async () => !await HasLocksAsync(), "all locks have expired or been released");

    /// <summary>Starts the database, and returns its connection string.</summary>
    protected abstract Task<string> StartDatabaseAsync();

    protected virtual string[] GetSettings(string redis, string connectionString) =>
        [$"--ConnectionStrings:Redis={redis}", $"--Database={database}", $"--Connection={connectionString}"];

    protected T DisposeAfterTests<T>(T server)
        where T : IAsyncDisposable
    {
        _owned.Push(server);
        return server;
    }

    private async Task<ShopServer> StartShopAsync()
    {
        var shop = DisposeAfterTests(new ShopServer(AssemblyPath, _settings));
        await shop.WaitUntilStartedAsync();
        return shop;
    }
}
