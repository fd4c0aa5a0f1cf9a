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
        ["queue"] = new(QueueUpAsync, "LongQueues") { Values = "thresholds: { waitingRequests: 10 }" },
        ["keys"] = new(BreakKeysAsync, "KeysFileWrong", "ServiceDown", "NotScraped") { Values = "kind: ConfigMap" },
    };

    private static async Task LoseLeasesAsync(WatchedInstallation locks)
    {
        await locks.StartServerAsync();
        await locks.UntilScrapedAsync();
        var forced = await AcquireAsync(locks, "forced", "10m");
        var deleted = await AcquireAsync(locks, "deleted", "10m");
        for (var number = 0; number < 20; number++)
            await AcquireAsync(locks, $"held-{number}", "10m");

        // Wait until the instances are old enough that the rule must detect an increase instead of using the counter's total.
        await locks.Prometheus.UntilAsync($"min(redislocking_service_uptime_seconds{{job='{locks.Job}'}}) > 10 * {Prometheus.SecondsPerMinute}");
        await AcquireAsync(locks, "abandoned", "100ms");
        await locks.SendAsync(HttpMethod.Delete, "/v1/locks/forced");
        await locks.Redis.CliAsync("DEL", "locks:{deleted}");
        foreach (var (lease, server) in new[] { (forced, 0), (forced, 1), (deleted, 0), (deleted, 1) })
            (await locks.SendAsync(HttpMethod.Put, lease, server: server)).Status.ShouldBe(HttpStatusCode.Gone);

        foreach (var reason in new[] { "forced", "refused", "expired" })
            (await locks.UntilFiringAsync("LeasesLost", reason)).ShouldStartWith($"Leases were lost ({reason}).");
        await locks.UntilLoggedAsync("of lock 'abandoned' was lost without being released");
        await locks.Prometheus.UntilAsync($"sum(redislocking_leases_lost_total{{job='{locks.Job}'}}) == 3");
        await locks.Prometheus.UntilAsync($"max(sum by (instance) (redislocking_leases_held{{job='{locks.Job}'}})) == 20");
    }

    private static async Task LoseBeforeTheFirstScrapeAsync(WatchedInstallation locks)
    {
        await AcquireAsync(locks, "a", "10m");
        await locks.SendAsync(HttpMethod.Delete, "/v1/locks/a");
        await locks.UntilLoggedAsync("was lost without being released");

        locks.Scrape();

        await locks.UntilFiringAsync("LeasesLost", "forced");
        await locks.UntilResolvedAsync("LeasesLost");
    }

    private static async Task StopRedisAsync(WatchedInstallation locks)
    {
        await locks.Redis.KillAsync();
        (await locks.SendAsync(HttpMethod.Post, "/v1/locks/a")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        await locks.UntilFiringAsync("RequestsFail");
        await locks.UntilFiringAsync("RedisAway");

        await locks.Redis.RestartAsync();

        await locks.UntilResolvedAsync("RedisAway");
    }

    private static async Task FillRedisAsync(WatchedInstallation locks)
    {
        const int Megabyte = 1_000_000;
        await locks.Redis.CliAsync("CONFIG", "SET", "maxmemory", Number(40 * Megabyte));
        for (var number = 0; number < 8; number++)
            await FillAsync($"first-{number}");
        (await locks.UntilFiringAsync("RedisNearlyFull")).ShouldMatch(@"^Redis uses [78]\d% of its maxmemory\.");
        (await locks.FiredAsync()).ShouldNotContain("RedisFull");

        await FillAsync("last-0");
        await FillAsync("last-1");

        await locks.UntilFiringAsync("RedisFull");

        // The allocator rounds this up to 3.5 MiB.
        Task FillAsync(string key) => locks.Redis.CliAsync("SETRANGE", key, Number(3_600_000), "x");

        static string Number(int bytes) => bytes.ToString(CultureInfo.InvariantCulture);
    }

    private static async Task QueueUpAsync(WatchedInstallation locks)
    {
        await AcquireAsync(locks, "a", "10m");
        using var cancellation = new CancellationTokenSource();
        var waiters = Task.WhenAll(Enumerable.Range(0, 20).Select(WaitAsync));

        await locks.UntilFiringAsync("LongQueues");

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiters.WithTestTimeout());
        await locks.UntilResolvedAsync("LongQueues");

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

    private static async Task BreakKeysAsync(WatchedInstallation locks)
    {
        await File.WriteAllTextAsync(locks.KeysFile, """{ "ApiKeys": [ }""");
        await locks.UntilFiringAsync("KeysFileWrong");

        await locks.StopServerAsync();

        await locks.UntilFiringAsync("ServiceDown");
        await locks.UntilFiringAsync("NotScraped");
    }

    private static async Task<string> AcquireAsync(WatchedInstallation locks, string name, string ttl)
    {
        var (status, lease) = await locks.SendAsync(HttpMethod.Post, $"/v1/locks/{name}", new { ttl });
        status.ShouldBe(HttpStatusCode.Created);
        return lease!;
    }
}
