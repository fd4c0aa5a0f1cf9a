using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Creates realistic locks for the screenshots.</summary>
internal sealed class DashboardScene : IAsyncDisposable
{
    private static readonly double[] AgesInSeconds = [0.4, 4.2, 61, 4210, 7, 13, 340, 2.5];
    private static readonly double[] RemainingFractions = [0.92, 0.7, 0.35, 0.83, 0.18, 0.96];

    /// <summary>The factor by which TTLs exceed the displayed times, so that no lease expires before a slow machine takes the screenshots.</summary>
    private const int TtlFactor = 20;

    private readonly List<ILockLease> _leases = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _waiting = [];

    private DashboardScene()
    {
    }

    /// <summary>Acquires some locks through the service and others through a .NET lock provider.</summary>
    public static async Task<DashboardScene> CreateAsync(DashboardService service, ILockProvider application)
    {
        var scene = new DashboardScene();
        await CreateHistoryAsync(service);
        await AcquireThroughServiceAsync(service);
        await scene.AcquireThroughLibraryAsync(application);
        scene.StartWaiters(service.Locks);
        return scene;
    }

    /// <summary>Rewrites API responses so that the leases appear older and the machine name is fictitious.</summary>
    public static async Task RewriteResponsesAsync(IPage page)
    {
        await page.RouteAsync("**/v1/service", async route => await RewriteResponseAsync(route, text => ReplaceMachineName(text, "locks-6d8f9-x2x7q")));
        await page.RouteAsync("**/v1/history/**", async route => await RewriteResponseAsync(route, text => ReplaceMachineName(text, "web-3")));
        foreach (var path in new[] { "**/v1/overview?**", "**/v1/locks/**" })
            await page.RouteAsync(path, async route => await RewriteResponseAsync(route, text => AgeLeases(ReplaceMachineName(text, "web-3"))));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_waiting);
        _stop.Dispose();
        foreach (var lease in _leases)
            await lease.DisposeAsync();
    }

    private static async Task CreateHistoryAsync(DashboardService service)
    {
        await service.ReleaseAsync(await service.AcquireAsync("nightly-report", owner: "reports-0"));
        await service.AcquireAsync("nightly-report", owner: "reports-2");
        (await service.Http.DeleteAsync("/v1/locks/nightly-report")).Status.ShouldBe(HttpStatusCode.OK);
    }

    private static async Task AcquireThroughServiceAsync(DashboardService service)
    {
        await service.AcquireAsync("document:18", owner: "ann", ttl: "40m");
        await service.AcquireAsync("document:31", owner: "bob", ttl: "30m");
        await service.AcquireAsync("tenant/éclair/import", owner: "import-3", ttl: "15m");
        for (var i = 1; i <= 5; i++)
            await service.AcquireAsync("smtp", owner: $"mailer-{i}", ttl: "20m", permits: 5);
        await service.AcquireAsync("catalog", owner: "search-1", ttl: "10m", mode: "read");
        await service.AcquireAsync("catalog", owner: "search-2", ttl: "10m", mode: "read");
        await service.AcquireAsync("deploy:production", owner: "ci-4711", ttl: "5h");
    }

    private async Task AcquireThroughLibraryAsync(ILockProvider application)
    {
        (string Name, string Owner)[] mutexes =
        [
            ("nightly-report", "reports-1"),
            ("order:42", "checkout"),
            ("order:1007", "checkout"),
            ("register:ann@example.org", "web"),
        ];
        foreach (var (name, owner) in mutexes)
        {
            var lease = await application.Mutex(name, new LeaseOptions { Owner = owner }).AcquireAsync(TimeSpan.Zero);
            _leases.Add(lease);
        }
    }

    private void StartWaiters(ILockProvider locks)
    {
        var semaphore = locks.Semaphore("smtp", 5);
        for (var waiter = 0; waiter < 3; waiter++)
            _waiting.Add(WaitAsync(semaphore, _stop.Token));
        _waiting.Add(WaitAsync(locks.Mutex("order:42"), _stop.Token));
    }

    private static async Task RewriteResponseAsync(IRoute route, Func<string, string> change)
    {
        var response = await route.FetchAsync();
        await route.FulfillAsync(new() { Response = response, Body = change(await response.TextAsync()) });
    }

    private static string ReplaceMachineName(string text, string machine) => text
        .Replace($"\"{Environment.MachineName}\"", $"\"{machine}\"", StringComparison.Ordinal)
        .Replace($"/{Environment.MachineName}/", $"/{machine}/", StringComparison.Ordinal);

    /// <summary>Ages the leases in a response, which is either one lock or an overview with a <c>locks</c> array.</summary>
    private static string AgeLeases(string text)
    {
        var response = JsonNode.Parse(text)!;
        if (response["locks"] is JsonArray locks)
        {
            foreach (var lockNode in locks)
                AgeHolders(lockNode!);
        }
        else
        {
            AgeHolders(response);
        }

        return response.ToJsonString();
    }

    private static void AgeHolders(JsonNode lockNode)
    {
        // The name determines the times, so that a lock looks the same in every response.
        var nameHash = lockNode["name"]!.GetValue<string>().Sum(character => character);
        var ageInSeconds = AgesInSeconds[nameHash % AgesInSeconds.Length];
        var remainingFraction = RemainingFractions[nameHash % RemainingFractions.Length];
        foreach (var holder in lockNode["holders"]!.AsArray())
        {
            holder!["since"] = holder["since"]!.GetValue<DateTimeOffset>().AddSeconds(-ageInSeconds);
            var remaining = holder["expiresIn"]!.GetValue<double>() * remainingFraction;
            holder["expiresIn"] = holder["detached"]!.GetValue<bool>() ? remaining / TtlFactor : remaining;
        }
    }

    private static async Task WaitAsync(IDistributedLock busyLock, CancellationToken cancellationToken)
    {
        try
        {
            await using var lease = await busyLock.TryAcquireAsync(TimeSpan.FromMinutes(5), cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The scene was disposed.
        }
    }
}
