using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Hosts a lock service for the dashboard tests, with helpers that acquire and release locks over HTTP.</summary>
internal sealed class DashboardService : IAsyncDisposable
{
    public const string AdminKey = "test-admin-key";
    public const string ReadKey = "test-read-key";
    public const string LockKey = "test-lock-key";

    private static readonly string[] Keys =
    [
        .. CreateKeySettings(0, "operators", AdminKey, "admin"),
        .. CreateKeySettings(1, "wallboard", ReadKey, "read"),
        .. CreateKeySettings(2, "job", LockKey, "lock"),
    ];

    private readonly TestService _service;

    private DashboardService(TestService service, string? key)
    {
        _service = service;
        Http = key is null ? service.Http : service.Http.WithApiKey(key);
    }

    public Uri Address => _service.Address;

    public ServiceClient Http { get; }

    /// <summary>Gets the service's lock provider, to acquire locks as a .NET application does.</summary>
    public ILockProvider Locks => _service.Services.GetRequiredService<ILockProvider>();

    /// <summary>Starts an in-memory service without API keys.</summary>
    public static async Task<DashboardService> StartAnonymousAsync() => new(await TestService.StartAsync("Service:MaxWait=10m"), key: null);

    /// <summary>Starts an in-memory service without API keys that lists the locks and jobs of another provider.</summary>
    public static async Task<DashboardService> StartAnonymousAsync(ILockAdministration administration) =>
        new(await TestService.StartAsync("Development", [], services => services.AddSingleton(administration)), key: null);

    /// <summary>Starts a service on Redis without API keys.</summary>
    public static async Task<DashboardService> StartAnonymousAsync(RedisServer redis, params string[] settings) =>
        new(await TestService.StartAsync(redis, settings), key: null);

    /// <summary>Starts a service on Redis without API keys, whose scans of the store have a cooldown that never expires.</summary>
    public static async Task<DashboardService> StartWithEndlessCooldownAsync(string connectionString, params string[] settings)
    {
        string[] allSettings = [$"Redis:ConnectionString={connectionString}", .. TestService.LongDeadlines, .. settings];
        var service = await TestService.StartAsync("Development", allSettings, EndlessCooldownClock.Register);

        // A page that joined the startup poll would never list the locks that the test acquires during that poll.
        await service.Services.GetRequiredService<LockSurvey>().PollAsync();
        return new(service, key: null);
    }

    /// <summary>Starts a service on a Cluster without API keys.</summary>
    public static async Task<DashboardService> StartAnonymousAsync(RedisCluster cluster, params string[] settings) =>
        new(await TestService.StartAsync([$"Redis:ConnectionString={cluster.ConnectionString}", .. TestService.LongDeadlines, .. settings]), key: null);

    /// <summary>Starts a service without API keys that finds the primary through the Sentinels.</summary>
    public static async Task<DashboardService> StartAnonymousAsync(RedisWithSentinels redis) =>
        new(await TestService.StartAsync($"Redis:ConnectionString={redis.SentinelConnectionString}", "Redis:KeyPrefix=locks"), key: null);

    /// <summary>Starts an in-memory service with the three API keys and additional settings.</summary>
    public static async Task<DashboardService> StartWithKeysAsync(params string[] settings) =>
        new(await TestService.StartAsync("Production", [.. Keys, .. settings]), AdminKey);

    /// <summary>Starts an in-memory service with the three API keys that lists the locks and jobs of another provider.</summary>
    public static async Task<DashboardService> StartWithKeysAsync(ILockAdministration administration) =>
        new(await TestService.StartAsync("Production", Keys, services => services.AddSingleton(administration)), AdminKey);

    /// <summary>Starts a service on Redis with a key prefix and the three API keys.</summary>
    public static async Task<DashboardService> StartWithKeysAsync(RedisServer redis, string prefix) =>
        new(await TestService.StartAsync("Production", [$"Redis:ConnectionString={redis.ConnectionString}", $"Redis:KeyPrefix={prefix}", .. Keys]), AdminKey);

    /// <summary>Acquires a lock and returns the path of its lease.</summary>
    public async Task<string> AcquireAsync(
        string name, string? owner = null, string ttl = "5m", string? wait = null, string? mode = null, int? permits = null, string? minHold = null)
    {
        var response = await Http.PostAsync(GetLockPath(name), new { ttl, owner, wait, mode, permits, minHold });
        response.Status.ShouldBe(HttpStatusCode.Created, response.Text);
        return response.Lease;
    }

    /// <summary>Tries to acquire a held lock and asserts that the result is a conflict.</summary>
    public async Task CauseConflictAsync(string name) => (await Http.PostAsync(GetLockPath(name))).Status.ShouldBe(HttpStatusCode.Conflict);

    /// <summary>Sends a request that waits for a held lock, and waits until the service has the expected number of waiters.</summary>
    public async Task<WaitingRequest> StartWaitingAsync(string name, string owner, int expectedWaiters, string? mode = null)
    {
        var request = new WaitingRequest(Http, GetLockPath(name), owner, mode);
        await Eventually.BecomesTrueAsync(
            async () => (await Http.GetAsync(GetLockPath(name))).Json.GetProperty("waiters").GetInt32() == expectedWaiters, $"{owner} waits");
        return request;
    }

    /// <summary>Releases a lease.</summary>
    public async Task ReleaseAsync(string lease) => (await Http.DeleteAsync(lease)).Status.ShouldBe(HttpStatusCode.NoContent);

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _service.DisposeAsync();
    }

    public static string[] CreateKeySettings(int index, string name, string key, string scope) =>
    [
        $"Service:ApiKeys:{index}:Name={name}",
        $"Service:ApiKeys:{index}:Hash=sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}",
        $"Service:ApiKeys:{index}:Scopes:0={scope}",
    ];

    private static string GetLockPath(string name) => $"/v1/locks/{Uri.EscapeDataString(name)}";
}
