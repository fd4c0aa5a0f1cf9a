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

    private static async Task LoseLeasesAsync(WatchedInstallation locks)
    {
        await locks.StartServerAsync();
        await locks.WaitUntilScrapedAsync();
        var forced = await AcquireAsync(locks, "forced", "10m");
        var deleted = await AcquireAsync(locks, "deleted", "10m");
        for (var number = 0; number < 20; number++)
            await AcquireAsync(locks, $"held-{number}", "10m");

        // Wait until the instances are old enough that the rule must detect an increase instead of using the counter's total.
        await locks.Prometheus.WaitForSeriesAsync($"min(redislocking_service_uptime_seconds{{job='{locks.Job}'}}) > 10 * {Prometheus.SecondsPerMinute}");
        await AcquireAsync(locks, "abandoned", "100ms");
        await locks.SendAsync(HttpMethod.Delete, "/v1/locks/forced");
        await locks.Redis.CliAsync("DEL", "locks:{deleted}");
        foreach (var (lease, server) in new[] { (forced, 0), (forced, 1), (deleted, 0), (deleted, 1) })
            (await locks.SendAsync(HttpMethod.Put, lease, server: server)).Status.ShouldBe(HttpStatusCode.Gone);

        foreach (var reason in new[] { "forced", "refused", "expired" })
            (await locks.WaitUntilFiringAsync("LeasesLost", reason)).ShouldStartWith($"Leases were lost ({reason}).");
        await locks.WaitUntilLoggedAsync("of lock 'abandoned' was lost without being released");
        await locks.Prometheus.WaitForSeriesAsync($"sum(redislocking_leases_lost_total{{job='{locks.Job}'}}) == 3");
        await locks.Prometheus.WaitForSeriesAsync($"max(sum by (instance) (redislocking_leases_held{{job='{locks.Job}'}})) == 20");
    }

    private static async Task LoseBeforeTheFirstScrapeAsync(WatchedInstallation locks)
    {
        await AcquireAsync(locks, "a", "10m");
        await locks.SendAsync(HttpMethod.Delete, "/v1/locks/a");
        await locks.WaitUntilLoggedAsync("was lost without being released");

        locks.UpdateScrapeTargets();

        await locks.WaitUntilFiringAsync("LeasesLost", "forced");
        await locks.WaitUntilResolvedAsync("LeasesLost");
    }

    private static async Task StopRedisAsync(WatchedInstallation locks)
    {
        await locks.Redis.KillAsync();
        (await locks.SendAsync(HttpMethod.Post, "/v1/locks/a")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        await locks.WaitUntilFiringAsync("RequestsFail");
        await locks.WaitUntilFiringAsync("RedisAway");

        await locks.Redis.RestartAsync();

        await locks.WaitUntilResolvedAsync("RedisAway");
    }

    private static async Task FillRedisAsync(WatchedInstallation locks)
    {
        const int Megabyte = 1_000_000;
        await locks.Redis.CliAsync("CONFIG", "SET", "maxmemory", FormatBytes(40 * Megabyte));
        for (var number = 0; number < 8; number++)
            await FillAsync($"first-{number}");
        (await locks.WaitUntilFiringAsync("RedisNearlyFull")).ShouldMatch(@"^Redis uses [78]\d% of its maxmemory\.");
        (await locks.GetFiredAlertsAsync()).ShouldNotContain("RedisFull");

        await FillAsync("last-0");
        await FillAsync("last-1");

        await locks.WaitUntilFiringAsync("RedisFull");

        // The allocator rounds this up to 3.5 MiB.
        Task FillAsync(string key) => locks.Redis.CliAsync("SETRANGE", key, FormatBytes(3_600_000), "x");

        static string FormatBytes(int bytes) => bytes.ToString(CultureInfo.InvariantCulture);
    }

    private static async Task FillQueueAsync(WatchedInstallation locks)
    {
        await AcquireAsync(locks, "a", "10m");
        using var cancellation = new CancellationTokenSource();
        var waiters = Task.WhenAll(Enumerable.Range(0, 20).Select(WaitAsync));

        await locks.WaitUntilFiringAsync("LongQueues");

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiters.WithTestTimeout());
        await locks.WaitUntilResolvedAsync("LongQueues");

        // The waits time out at different times, so that the queue is never empty.
        async Task WaitAsync(int number)
        {
            while (true)
            {
                var response = await locks.SendAsync(HttpMethod.Post, "/v1/locks/a", new { wait = $"{40 + number}s" }, cancellationToken: cancellation.Token);
                response.Status.ShouldBe(HttpStatusCode.Conflict);
            }
        }
    }

    private static async Task CorruptKeysFileAsync(WatchedInstallation locks)
    {
        await File.WriteAllTextAsync(locks.KeysFile, """{ "ApiKeys": [ }""");
        await locks.WaitUntilFiringAsync("KeysFileWrong");

        await locks.StopServerAsync();

        await locks.WaitUntilFiringAsync("ServiceDown");
        await locks.WaitUntilFiringAsync("NotScraped");
    }

    private static async Task<string> AcquireAsync(WatchedInstallation locks, string name, string ttl)
    {
        var (status, lease) = await locks.SendAsync(HttpMethod.Post, $"/v1/locks/{name}", new { ttl });
        status.ShouldBe(HttpStatusCode.Created);
        return lease!;
    }
}
