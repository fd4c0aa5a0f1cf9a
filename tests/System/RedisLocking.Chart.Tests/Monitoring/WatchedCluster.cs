using System.Collections.Concurrent;
using System.Net;
using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>One Prometheus, an installation for each incident, and an idle one. All run at the same time, because each mostly waits.</summary>
public sealed class WatchedCluster(ChartTools tools) : IAsyncLifetime
{
    private readonly ConcurrentBag<WatchedInstallation> _installations = [];

    internal Prometheus Prometheus { get; } = new();

    /// <summary>Each task ends when the alerts of its incident have fired.</summary>
    internal Dictionary<string, Task<WatchedInstallation>> Played { get; } = [];

    /// <summary>Ends after a start, a rolling restart, and all incidents of the other installations.</summary>
    internal Task<WatchedInstallation> Idle { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await Prometheus.StartAsync();
        foreach (var (name, incident) in Incidents.All)
        {
            // One after the other, because seven starts at once would stall a small machine.
            var installation = await CreateAsync(name, incident.Values);
            await installation.StartServerAsync(incident.IsScraped);
            Played[name] = PlayAsync(installation, incident);
        }

        Idle = StayIdleAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Played.Values.Append<Task>(Idle ?? Task.CompletedTask)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var installation in _installations)
            await installation.DisposeAsync();
        await Prometheus.DisposeAsync();
    }

    private static async Task<WatchedInstallation> PlayAsync(WatchedInstallation installation, Incident incident)
    {
        if (incident.IsScraped)
            await installation.UntilScrapedAsync();
        await installation.LoadRulesAsync();
        await incident.PlayAsync(installation);
        return installation;
    }

    private async Task<WatchedInstallation> StayIdleAsync()
    {
        var idle = await CreateAsync("idle", "");
        await idle.LoadRulesAsync();
        await idle.StartServerAsync();
        await idle.StartServerAsync();
        await idle.UntilScrapedAsync();
        for (var replaced = 0; replaced < 2; replaced++)
        {
            await idle.StartServerAsync();
            await idle.StopServerAsync();
        }

        // The probes of the kubelet, for as long as the slowest rule needs to fire.
        var watched = Task.WhenAll([.. Played.Values, Task.Delay(TimeSpan.FromSeconds(11 * Prometheus.SecondsPerMinute))]);
        while (await Task.WhenAny(watched, Task.Delay(TimeSpan.FromSeconds(1))) != watched)
        {
            await idle.SendAsync(HttpMethod.Get, "/readyz");
            (await idle.SendAsync(HttpMethod.Get, "/healthz", server: 1)).Status.ShouldBe(HttpStatusCode.OK);
        }

        return idle;
    }

    private async Task<WatchedInstallation> CreateAsync(string release, string values)
    {
        var installation = await WatchedInstallation.CreateAsync(tools, Prometheus, release, values);
        _installations.Add(installation);
        return installation;
    }
}
