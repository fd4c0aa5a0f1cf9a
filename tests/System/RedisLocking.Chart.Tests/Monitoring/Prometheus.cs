using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Runs Prometheus from the PATH, with the durations in its rules shortened tenfold.</summary>
internal sealed partial class Prometheus : IAsyncDisposable
{
    /// <summary>
    /// The number of seconds that replaces each minute in the rules, which are otherwise unchanged. The scrape interval is shortened slightly
    /// more, from 30 to 2 seconds.
    /// </summary>
    public const int SecondsPerMinute = 6;

    private const string Configuration = """
        global: { scrape_interval: 2s, scrape_timeout: 2s, evaluation_interval: 1s }
        rule_files: ["*.rules"]
        scrape_configs:
          - job_name: locks
            file_sd_configs: [{ files: ["*.json"], refresh_interval: 1s }]
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-prometheus-").FullName;
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{LoopbackPort.Pick()}") };
    private readonly SemaphoreSlim _reloading = new(1);
    private ServerProcess? _process;

    public async Task StartAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "prometheus.yml"), Configuration);
        var process = ServerProcess.Start(_folder, "prometheus", "--web.enable-lifecycle", $"--web.listen-address={_http.BaseAddress!.Authority}");
        _process = process;
        await Eventually.BecomesTrueAsync(() => process.HasExited || process.Log.Contains("Server is ready", StringComparison.Ordinal), "Prometheus is ready");
        process.HasExited.ShouldBeFalse($"Prometheus exited. 'tests/run.sh install alerts' installs it.\n{process.Log}");
    }

    public async Task AddRulesAsync(string name, string rules)
    {
        var shortenedRules = MinutesRegex().Replace(rules, ShortenDuration);
        await _reloading.WaitAsync();
        try
        {
            await File.WriteAllTextAsync(Path.Combine(_folder, $"{name}.rules"), shortenedRules);
            using var response = await _http.PostAsync("-/reload", content: null);
            response.IsSuccessStatusCode.ShouldBeTrue(_process!.Log);
        }
        finally
        {
            _reloading.Release();
        }
    }

    /// <summary>Sets the ports to scrape, with the labels that the Prometheus operator adds to the endpoints of a Service.</summary>
    public void SetTargets(string service, IEnumerable<int> ports)
    {
        var file = Path.Combine(_folder, $"{service}.json");
        var group = new { targets = ports.Select(port => $"127.0.0.1:{port}"), labels = new { job = service, @namespace = "shop" } };

        // Replace the file atomically, so that Prometheus never reads a partial list.
        File.WriteAllText($"{file}.new", JsonSerializer.Serialize(new[] { group }));
        File.Move($"{file}.new", file, overwrite: true);
    }

    /// <summary>Returns the series of an expression, each with <c>metric</c> and <c>value</c> properties.</summary>
    public async Task<List<JsonNode>> QueryAsync(string expression) =>
        [.. (await GetAsync($"query?query={Uri.EscapeDataString(expression)}"))["result"].Items()];

    public async Task WaitForSeriesAsync(string expression)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        while ((await QueryAsync(expression)).Count == 0)
        {
            timeout.IsCancellationRequested.ShouldBeFalse($"No series appeared for {expression}");
            await Task.Delay(TimeSpan.FromMilliseconds(500));
        }
    }

    public async Task<JsonNode> GetAsync(string path)
    {
        using var response = await _http.GetAsync($"api/v1/{path}");
        var text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue($"{path}: {text}");
        return JsonNode.Parse(text)!["data"]!;
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        _http.Dispose();
        _reloading.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Replaces a duration such as <c>5m</c> with <c>30s</c>, and a number of seconds such as <c>5 * 60</c> with <c>30</c>.</summary>
    private static string ShortenDuration(Match minutes)
    {
        var seconds = int.Parse(minutes.Groups["count"].Value, provider: null) * SecondsPerMinute;
        return minutes.Value.EndsWith('m') ? $"{seconds}s" : $"{seconds}";
    }

    [GeneratedRegex(@"\b(?<count>\d+)(m| \* 60)\b")]
    private static partial Regex MinutesRegex();
}
