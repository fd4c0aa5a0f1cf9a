using System.Net;
using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Server;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Runs a chart release as local processes: a dedicated Redis server, and service instances that Prometheus scrapes.</summary>
internal sealed class WatchedInstallation(string release, RenderedChart chart, RedisServer redis, Prometheus prometheus) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-alerts-").FullName;
    private readonly List<Pod> _pods = [];
    private readonly HttpClient _http = new();

    public RedisServer Redis => redis;

    public Prometheus Prometheus => prometheus;

    public string KeysFile => Path.Combine(_folder, "api-keys", "keys.json");

    /// <summary>Gets the name of the metrics Service, which is the value of the <c>job</c> label.</summary>
    public string Job => chart.OfKind("Service").Single(service => service.Name.EndsWith("-metrics", StringComparison.Ordinal)).Name;

    private string FiringSelector => $"alertstate='firing', installation='{release}-redis-locking'";

    private IReadOnlyDictionary<string, string> ApiKeySecretData =>
        chart.OfKind("Secret").Single(secret => secret.Data.ContainsKey("keys.json")).Data;

    public static async Task<WatchedInstallation> CreateAsync(ChartTools tools, Prometheus prometheus, string release, string alertValues)
    {
        var redis = await RedisServer.StartAsync();
        var values = $$"""
            { store: external, externalRedis: { hosts: ["{{redis.Endpoint}}"] }, drainDelaySeconds: 1, metrics: { alerts: { enabled: true, {{alertValues}} } } }
            """;
        var installation = new WatchedInstallation(release, await tools.RenderAsync(values, release: release), redis, prometheus);
        Directory.CreateDirectory(Path.GetDirectoryName(installation.KeysFile)!);
        await File.WriteAllTextAsync(installation.KeysFile, installation.ApiKeySecretData["keys.json"]);
        return installation;
    }

    public Task LoadRulesAsync() => prometheus.AddRulesAsync(release, AlertRules.GetRuleFile(chart));

    public void UpdateScrapeTargets() => prometheus.SetTargets(Job, _pods.Select(pod => pod.MetricsPort));

    /// <summary>Starts a service instance and waits until it's ready. As in a cluster, scraping can start before that.</summary>
    public async Task StartServerAsync(bool isScraped = true)
    {
        var port = LoopbackPort.Pick();
        var metricsPort = LoopbackPort.Pick();
        var process = StartProcess(port, metricsPort);
        _pods.Add(new Pod(process, port, metricsPort));
        if (isScraped)
            UpdateScrapeTargets();
        await Eventually.BecomesTrueAsync(
            () => process.HasExited || process.Log.Contains("Application started", StringComparison.Ordinal),
            "the server has started",
            TimeSpan.FromMinutes(2));
        process.HasExited.ShouldBeFalse(process.Log);
        await Eventually.BecomesTrueAsync(
            async () => (await SendAsync(HttpMethod.Get, "/readyz", server: ^1)).Status == HttpStatusCode.OK, "the server is ready");
    }

    /// <summary>Stops the oldest service instance with SIGTERM.</summary>
    public async Task StopServerAsync()
    {
        var process = _pods[0].Process;
        process.Terminate();
        await Eventually.BecomesTrueAsync(() => process.HasExited, "the server has stopped");
        await process.DisposeAsync();
        _pods.RemoveAt(0);
        UpdateScrapeTargets();
    }

    /// <summary>Sends a request to the service instance at the index <paramref name="server"/>. The default is the oldest instance.</summary>
    public async Task<(HttpStatusCode Status, string? Location)> SendAsync(
        HttpMethod method, string path, object? body = null, Index server = default, CancellationToken cancellationToken = default)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_pods[server].Port}{path}")
        {
            Content = body is null ? null : JsonContent.Create(body),
        };
        request.Headers.Authorization = new("Bearer", ApiKeySecretData["admin-key"]);
        using var response = await _http.SendAsync(request, cancellationToken);
        return (response.StatusCode, response.Headers.Location?.OriginalString);
    }

    public Task WaitUntilLoggedAsync(string text) =>
        Eventually.BecomesTrueAsync(() => _pods.Exists(pod => pod.Process.Log.Contains(text, StringComparison.Ordinal)), $"a server has logged '{text}'");

    public Task WaitUntilScrapedAsync() => prometheus.WaitForSeriesAsync($"count(redislocking_service_redis_up{{job='{Job}'}}) == {_pods.Count}");

    /// <summary>Waits until an alert fires, and returns its summary.</summary>
    /// <param name="alert">The alert name, without the <c>RedisLocking</c> prefix.</param>
    /// <param name="reason">The value of the loss reason label, or an empty string if the alert has none.</param>
    public async Task<string> WaitUntilFiringAsync(string alert, string reason = "")
    {
        await prometheus.WaitForSeriesAsync($"ALERTS{{{FiringSelector}, alertname='RedisLocking{alert}', redislocking_reason='{reason}'}}");
        var response = await prometheus.GetAsync("alerts");
        var firingAlert = response["alerts"].Items().Single(IsMatch);
        return firingAlert["annotations"].Text("summary")!;

        bool IsMatch(JsonNode candidate)
        {
            var labels = candidate["labels"];
            return labels.Text("installation") == $"{release}-redis-locking"
                && labels.Text("alertname") == $"RedisLocking{alert}"
                && (labels.Text("redislocking_reason") ?? "") == reason;
        }
    }

    public Task WaitUntilResolvedAsync(string alert) => prometheus.WaitForSeriesAsync($"absent(ALERTS{{{FiringSelector}, alertname='RedisLocking{alert}'}})");

    /// <summary>Returns the names of all alerts that have fired, without the <c>RedisLocking</c> prefix.</summary>
    public async Task<IEnumerable<string>> GetFiredAlertsAsync()
    {
        var firedSeries = await prometheus.QueryAsync($"count by (alertname) (count_over_time(ALERTS{{{FiringSelector}}}[1h]))");
        return firedSeries.Select(series => series["metric"].Text("alertname")!["RedisLocking".Length..]);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        foreach (var pod in _pods)
            await pod.Process.DisposeAsync();
        await redis.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Starts the service with the environment of its container, but with local ports and paths.</summary>
    private ServerProcess StartProcess(int port, int metricsPort)
    {
        var container = PodTemplate.From(chart.OfKind("Deployment").Single())!.Containers.Single();
        var environment = ContainerEnvironment.Read(chart, container, existingSecrets: new Dictionary<string, string>());
        environment["ASPNETCORE_HTTP_PORTS"] = $"{port}";
        environment["Metrics__Port"] = $"{metricsPort}";
        var assignments = environment.Select(variable => $"{variable.Key}={variable.Value.Replace("/etc/redis-locking", _folder)}");
        var workingDirectory = Directory.CreateDirectory(Path.Combine(_folder, $"{port}")).FullName;
        return ServerProcess.Start(workingDirectory, ["env", .. assignments, "dotnet", Path.Combine(AppContext.BaseDirectory, "RedisLocking.Server.dll")]);
    }

    private sealed record Pod(ServerProcess Process, int Port, int MetricsPort);
}
