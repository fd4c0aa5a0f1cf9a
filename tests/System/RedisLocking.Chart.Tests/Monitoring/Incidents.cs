using System.Globalization;
using System.Net;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Represents an incident and the only alerts that it's expected to fire.</summary>
/// <param name="RunAsync">Causes the incident and waits for its alerts.</param>
/// <param name="Alerts">The alert names, without the <c>RedisLocking</c> prefix.</param>
internal sealed record Incident(Func<WatchedInstallation, Task> RunAsync, params string[] Alerts)
{
    /// <summary>Gets additional values for <c>metrics.alerts</c>.</summary>
    public string Values { get; init; } = "";

    /// <summary>Gets a value indicating whether Prometheus scrapes the first service instance from the time it starts.</summary>
    public bool IsScraped { get; init; } = true;
}

/// <summary>Defines the incidents that <see cref="FiringTests"/> simulates.</summary>
internal static class Incidents
{
    public static readonly Dictionary<string, Incident> All = new()
    {
        ["losses"] = new(LoseLeasesAsync, "LeasesLost"),
        ["loss-before-scrape"] = new(LoseBeforeTheFirstScrapeAsync, "LeasesLost") { IsScraped = false, Values = "disabled: [RedisLockingNotScraped]" },
        ["outage"] = new(StopRedisAsync, "RedisAway", "RequestsFail"),
        ["memory"] = new(FillRedisAsync, "RedisNearlyFull", "RedisFull"),
        ["queue"] = new(FillQueueAsync, "LongQueues") { Values = "thresholds: { waitingRequests: 10 }" },
        ["keys"] = new(CorruptKeysFileAsync, "KeysFileWrong", "ServiceDown", "NotScraped") { Values = "kind: ConfigMap" },
    };

    private static async Task LoseLeasesAsync(WatchedInstallation installation)
    {
        await installation.StartServerAsync();
        await installation.WaitUntilScrapedAsync();
        var forced = await AcquireAsync(installation, "forced", "10m");
        var deleted = await AcquireAsync(installation, "deleted", "10m");
        for (var number = 0; number < 20; number++)
            await AcquireAsync(installation, $"held-{number}", "10m");

        // Wait until the instances are old enough that the rule must detect an increase instead of using the counter's total.
        await installation.Prometheus.WaitForSeriesAsync(
            $"min(redislocking_service_uptime_seconds{{job='{installation.Job}'}}) > 10 * {Prometheus.SecondsPerMinute}");

        // Lose three leases: one expires, one is force-released, and the key of one disappears before the renewal.
        await AcquireAsync(installation, "abandoned", "100ms");
        await installation.SendAsync(HttpMethod.Delete, "/v1/locks/forced");
        await installation.Redis.CliAsync("DEL", "locks:{deleted}");
        foreach (var (lease, server) in new[] { (forced, 0), (forced, 1), (deleted, 0), (deleted, 1) })
            (await installation.SendAsync(HttpMethod.Put, lease, server: server)).Status.ShouldBe(HttpStatusCode.Gone);

        foreach (var reason in new[] { "forced", "refused", "expired" })
            (await installation.WaitUntilFiringAsync("LeasesLost", reason)).ShouldStartWith($"Leases were lost ({reason}).");
        await installation.WaitUntilLoggedAsync("of lock 'abandoned' was lost without being released");
        await installation.Prometheus.WaitForSeriesAsync($"sum(redislocking_leases_lost_total{{job='{installation.Job}'}}) == 3");
        await installation.Prometheus.WaitForSeriesAsync($"max(sum by (instance) (redislocking_leases_held{{job='{installation.Job}'}})) == 20");
    }

    private static async Task LoseBeforeTheFirstScrapeAsync(WatchedInstallation installation)
    {
        await AcquireAsync(installation, "a", "10m");
        await installation.SendAsync(HttpMethod.Delete, "/v1/locks/a");
        await installation.WaitUntilLoggedAsync("was lost without being released");

        installation.UpdateScrapeTargets();

        await installation.WaitUntilFiringAsync("LeasesLost", "forced");
        await installation.WaitUntilResolvedAsync("LeasesLost");
    }

    private static async Task StopRedisAsync(WatchedInstallation installation)
    {
        await installation.Redis.KillAsync();
        (await installation.SendAsync(HttpMethod.Post, "/v1/locks/a")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        await installation.WaitUntilFiringAsync("RequestsFail");
        await installation.WaitUntilFiringAsync("RedisAway");

        await installation.Redis.RestartAsync();

        await installation.WaitUntilResolvedAsync("RedisAway");
    }

    private static async Task FillRedisAsync(WatchedInstallation installation)
    {
        const int Megabyte = 1_000_000;
        await installation.Redis.CliAsync("CONFIG", "SET", "maxmemory", FormatBytes(40 * Megabyte));
        for (var number = 0; number < 8; number++)
            await FillAsync($"first-{number}");
        (await installation.WaitUntilFiringAsync("RedisNearlyFull")).ShouldMatch(@"^Redis uses [78]\d% of its maxmemory\.");
        (await installation.GetFiredAlertsAsync()).ShouldNotContain("RedisFull");

        await FillAsync("last-0");
        await FillAsync("last-1");

        await installation.WaitUntilFiringAsync("RedisFull");

        // The allocator rounds this up to 3.5 MiB.
        Task FillAsync(string key) => installation.Redis.CliAsync("SETRANGE", key, FormatBytes(3_600_000), "x");

        static string FormatBytes(int bytes) => bytes.ToString(CultureInfo.InvariantCulture);
    }

    private static async Task FillQueueAsync(WatchedInstallation installation)
    {
        await AcquireAsync(installation, "a", "10m");
        using var cancellation = new CancellationTokenSource();
        var waiters = Task.WhenAll(Enumerable.Range(0, 20).Select(WaitAsync));

        await installation.WaitUntilFiringAsync("LongQueues");

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiters.WithTestTimeout());
        await installation.WaitUntilResolvedAsync("LongQueues");

        // The waits time out at different times, so that the queue is never empty.
        async Task WaitAsync(int number)
        {
            while (true)
            {
                var body = new { wait = $"{40 + number}s" };
                var response = await installation.SendAsync(HttpMethod.Post, "/v1/locks/a", body, cancellationToken: cancellation.Token);
                response.Status.ShouldBe(HttpStatusCode.Conflict);
            }
        }
    }

    private static async Task CorruptKeysFileAsync(WatchedInstallation installation)
    {
        await File.WriteAllTextAsync(installation.KeysFile, """{ "ApiKeys": [ }""");
        await installation.WaitUntilFiringAsync("KeysFileWrong");

        await installation.StopServerAsync();

        await installation.WaitUntilFiringAsync("ServiceDown");
        await installation.WaitUntilFiringAsync("NotScraped");
    }

    private static async Task<string> AcquireAsync(WatchedInstallation installation, string name, string ttl)
    {
        var (status, leasePath) = await installation.SendAsync(HttpMethod.Post, $"/v1/locks/{name}", new { ttl });
        status.ShouldBe(HttpStatusCode.Created);
        return leasePath!;
    }
}
