using Microsoft.Extensions.Logging;

namespace RedisLocking.Recipes.Tests.Sites;

/// <summary>Runs application instances on Kestrel. The instances of one test share a Redis key prefix and a SQLite database.</summary>
public abstract class RecipeTest(RedisServerFixture redis) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redislocking-recipe-");
    private readonly List<WebApplication> _instances = [];

    /// <summary>Gets or sets a value indicating whether new instances call <c>AddRedisLocks</c> and <c>AddFence</c>.</summary>
    protected bool UsesLibrary { get; set; } = true;

    /// <summary>Gets or sets a value indicating whether new instances store idempotent responses in the database.</summary>
    protected bool StoresResponsesInDatabase { get; set; }

    /// <summary>Gets or sets the name of the database that new instances use.</summary>
    protected string DatabaseName { get; set; } = "shop";

    protected WriteFaults Writes { get; } = new();

    protected RecordedLog Warnings { get; } = new(LogLevel.Warning);

    protected string RedisConnectionString => redis.Server.ConnectionString;

    protected ILockProvider Locks => _instances[^1].Services.GetRequiredService<ILockProvider>();

    protected ILockAdministration Administration => _instances[^1].Services.GetRequiredService<ILockAdministration>();

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
        {
            if (!instance.Lifetime.ApplicationStopping.IsCancellationRequested)
                await instance.StopAsync();
            await instance.DisposeAsync();
        }

        _folder.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    protected string GetDatabasePath(string name) => Path.Combine(_folder.FullName, $"{name}.db");

    protected string GetSqliteConnectionString(string name) => $"Data Source={GetDatabasePath(name)};Pooling=false";

    protected async Task<WebApplication> StartAsync(Action<WebApplication>? map = null, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", "--hostBuilder:reloadConfigOnChange=false"]);
        builder.Services.AddSingleton<ILoggerFactory>(Warnings).AddSingleton(Writes);
        builder.Services.AddDbContextFactory<ShopDb>(options => options.UseSqlite(GetSqliteConnectionString(DatabaseName)));
        if (UsesLibrary)
            AddLibrary(builder);
        configure?.Invoke(builder);

        var app = builder.Build();
        _instances.Add(app);
        await QueryAsync(db => db.Database.EnsureCreatedAsync());
        map?.Invoke(app);
        await app.StartAsync();
        return app;
    }

    /// <summary>Starts two instances, sends a request to the first, and waits until it's about to save.</summary>
    protected async Task<PausedRequest> PauseRequestAsync(
        Func<WebApplication, Task<Response>> send, Action<WebApplication> map, Action<WebApplicationBuilder>? configure = null)
    {
        var app = await StartAsync(map, configure);
        var other = await StartAsync(map, configure);
        var save = Writes.PauseNext();
        var response = send(app);
        await save.WaitUntilReachedAsync();
        return new PausedRequest(other, response, save);
    }

    protected async Task<T> QueryAsync<T>(Func<ShopDb, Task<T>> query)
    {
        await using var scope = _instances[^1].Services.CreateAsyncScope();
        return await query(scope.ServiceProvider.GetRequiredService<ShopDb>());
    }

    protected Task<int> GetBalanceAsync(int accountId = 1) =>
        QueryAsync(db => db.Accounts.Where(account => account.Id == accountId).Select(account => account.Balance).SingleAsync());

    protected Task WaitForBalanceAsync(int minimum) =>
        Eventually.BecomesTrueAsync(async () => await GetBalanceAsync() >= minimum, $"the balance reaches {minimum}");

    protected Task WaitForWaiterAsync(LockName name) =>
        Eventually.BecomesTrueAsync(async () => await Administration.FindAsync(name) is { Waiters: > 0 }, $"a caller waits for {name}");

    /// <summary>Lets another caller acquire a held lock, as if its holder had been paused for longer than the TTL.</summary>
    protected async Task RevokeAsync(LockName name) => (await Administration.ForceReleaseAsync(name)).ShouldNotBeNull();

    private void AddLibrary(WebApplicationBuilder builder)
    {
        builder.Configuration["ConnectionStrings:Redis"] = RedisConnectionString;
        builder.AddRedisLocks(configure: options =>
        {
            options.KeyPrefix = _folder.Name;
            options.OperationDeadline = TestTimeouts.ServerCall;
        });
        builder.AddFence<ShopDb>(options => options.StoreAnswers = StoresResponsesInDatabase);
    }
}
