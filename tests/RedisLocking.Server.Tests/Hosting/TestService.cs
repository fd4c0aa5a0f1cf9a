using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Hosting;

/// <summary>Hosts the service in this process on a free port.</summary>
internal sealed class TestService : IAsyncDisposable
{
    /// <summary>A setting for tests that wait for a Redis call to time out.</summary>
    public const string ShortDeadline = "Redis:OperationDeadline=5s";

    /// <summary>Settings that let the first call, which must connect, succeed on a busy machine.</summary>
    public static readonly string[] LongDeadlines = ["Redis:OperationDeadline=20s", "Store:OperationDeadline=20s"];

    private readonly WebApplication _app;

    private TestService(WebApplication app)
    {
        _app = app;
        Http = new ServiceClient(Address);
    }

    public ServiceClient Http { get; }

    public Uri Address => new(_app.Urls.First());

    public IServiceProvider Services => _app.Services;

    /// <summary>Starts the service with in-memory locks. Each setting has the form <c>Service:MaxWait=00:00:05</c>.</summary>
    public static Task<TestService> StartAsync(params string[] settings) => StartAsync("Development", settings);

    /// <summary>Starts the service on Redis, with unique key prefixes and long deadlines unless the settings override them.</summary>
    public static Task<TestService> StartAsync(RedisServer redis, params string[] settings) =>
        StartAsync("Development", [.. CreateRedisSettings(redis), .. settings]);

    /// <summary>Starts the service on Redis if <paramref name="store"/> is <c>redis</c>, and otherwise in memory.</summary>
    public static Task<TestService> StartAsync(string store, RedisServerFixture redis, params string[] settings) =>
        store == "redis" ? StartAsync(redis.Server, settings) : StartAsync(settings);

    /// <summary>Starts the service with the given clock, on Redis if <paramref name="store"/> is <c>redis</c>, and otherwise in memory.</summary>
    public static Task<TestService> StartAsync(string store, RedisServerFixture redis, TimeProvider time) =>
        StartAsync("Development", store == "redis" ? CreateRedisSettings(redis.Server) : [], services => services.AddSingleton(time));

    public static async Task<TestService> StartAsync(string environment, string[] settings, Action<IServiceCollection>? overrideServices = null)
    {
        string[] allSettings = ["urls=http://127.0.0.1:0", "Logging:LogLevel:Default=None", "Service:AllowInMemory=true", .. settings];
        var app = LockService.Create(["--environment", environment, .. allSettings.Select(setting => $"--{setting}")], overrideServices);
        await app.StartAsync().WithTestTimeout();
        return new TestService(app);
    }

    /// <summary>Stops the service gracefully, as SIGTERM does.</summary>
    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private static string[] CreateRedisSettings(RedisServer redis) =>
    [
        $"Redis:ConnectionString={redis.ConnectionString}", $"Redis:KeyPrefix={Guid.NewGuid():N}", $"Store:KeyPrefix={Guid.NewGuid():N}",
        .. LongDeadlines,
    ];
}
