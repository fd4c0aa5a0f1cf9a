using System.Collections.Concurrent;
using System.Net;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Runs Prometheus with one installation per incident and one idle installation. They run concurrently because they mostly wait.</summary>
public sealed class WatchedCluster(ChartTools tools) : IAsyncLifetime
{
    private readonly ConcurrentBag<WatchedInstallation> _installations = [];

    internal Prometheus Prometheus { get; } = new();

    /// <summary>Gets a task for each incident that completes when its alerts have fired.</summary>
    internal Dictionary<string, Task<WatchedInstallation>> IncidentRuns { get; } = [];

    /// <summary>Gets a task that completes after the idle installation's startup and rolling restart, and after all incidents.</summary>
    internal Task<WatchedInstallation> Idle { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await Prometheus.StartAsync();
        foreach (var (name, incident) in Incidents.All)
        {
            // Start the installations sequentially, because seven concurrent starts would overload a small machine.
            var installation = await CreateAsync(name, incident.Values);
            await installation.StartServerAsync(incident.IsScraped);
            IncidentRuns[name] = RunIncidentAsync(installation, incident);
        }

        Idle = StayIdleAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // Idle is null if initialization failed. Exceptions are suppressed because the tests that await the runs report them.
        var runs = IncidentRuns.Values.Append<Task>(Idle ?? Task.CompletedTask);
        await Task.WhenAll(runs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var installation in _installations)
            await installation.DisposeAsync();
        await Prometheus.DisposeAsync();
    }

    private static async Task<WatchedInstallation> RunIncidentAsync(WatchedInstallation installation, Incident incident)
    {
        if (incident.IsScraped)
            await installation.WaitUntilScrapedAsync();
        await installation.LoadRulesAsync();
        await incident.RunAsync(installation);
        return installation;
    }

    private async Task<WatchedInstallation> StayIdleAsync()
    {
        var idle = await CreateAsync("idle", "");
        await idle.LoadRulesAsync();
        await idle.StartServerAsync();
        await idle.StartServerAsync();
        await idle.WaitUntilScrapedAsync();

        // A rolling restart starts each replacement before it stops the oldest instance.
        for (var replaced = 0; replaced < 2; replaced++)
        {
            await idle.StartServerAsync();
            await idle.StopServerAsync();
        }

        // Simulate the kubelet's probes for as long as the slowest rule needs to fire.
        var slowestRuleDelay = Task.Delay(TimeSpan.FromSeconds(11 * Prometheus.SecondsPerMinute));
        await SendProbesUntilAsync(idle, Task.WhenAll([.. IncidentRuns.Values, slowestRuleDelay]));
        return idle;
    }

    private static async Task SendProbesUntilAsync(WatchedInstallation installation, Task stopSignal)
    {
        while (true)
        {
            if (await stopSignal.CompletesWithinAsync(TimeSpan.FromSeconds(1)))
                return;

            await installation.SendAsync(HttpMethod.Get, "/readyz");
            (await installation.SendAsync(HttpMethod.Get, "/healthz", server: 1)).Status.ShouldBe(HttpStatusCode.OK);
        }
    }

    private async Task<WatchedInstallation> CreateAsync(string release, string values)
    {
        var installation = await WatchedInstallation.CreateAsync(tools, Prometheus, release, values);
        _installations.Add(installation);
        return installation;
    }
}
