using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Server;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Tests the Grafana dashboard's queries against the metrics that a running service exports.</summary>
public sealed class DashboardTests(ChartTools tools)
{
    private const string DeadlockPanel = "Deadlocks";

    [Fact]
    public async Task Grafana_queries_use_only_exported_metrics_and_labels()
    {
        var exported = new ExportedMetrics(await CollectMetricsAsync());

        var errors =
            from query in Dashboard.Queries
            from missing in FindMissing(query.Expression)
            select $"{query.Panel}: {missing}";
        errors.Distinct().ShouldBeEmpty();

        // An "or" expression lists the names that one metric has in different .NET patch versions.
        IEnumerable<string> FindMissing(string expression)
        {
            var missingByAlternative = expression.Split(" or ")
                .Select(alternative => Dashboard.GetMetricReferences(alternative).SelectMany(exported.FindMissing).ToList())
                .ToList();
            return missingByAlternative.Any(missing => missing.Count == 0) ? [] : missingByAlternative[0];
        }
    }

    [Fact]
    public void Grafana_queries_filter_by_instance_and_use_grouping_labels_in_their_legends()
    {
        Dashboard.Queries.ShouldNotBeEmpty();
        foreach (var (panel, expression, legend) in Dashboard.Queries.Where(query => query.Panel != DeadlockPanel))
        {
            var references = Dashboard.GetMetricReferences(expression).ToList();
            references.ShouldNotBeEmpty(panel);
            var instanceFilterCount = expression.Split("job=~\"$job\", instance=~\"$instance\"").Length - 1;
            instanceFilterCount.ShouldBe(references.Count, panel);
            if (references.Any(item => item.GroupingLabels.Count > 0))
                Dashboard.GetLabels(legend).ShouldBeSubsetOf(references.SelectMany(item => item.GroupingLabels), panel);
        }
    }

    [Fact]
    public void Deadlock_panel_covers_all_jobs() =>
        Dashboard.Queries.Single(query => query.Panel == DeadlockPanel).Expression.ShouldEndWith("(redislocking_deadlocks_total) > 0");

    [Fact]
    public void Grafana_variables_use_the_same_metrics_as_the_queries()
    {
        var metrics = Dashboard.Queries.SelectMany(query => Dashboard.GetMetricReferences(query.Expression)).Select(reference => reference.Metric).ToHashSet();

        // A definition has the form label_values(metric, label), where the metric can have label matchers.
        Dashboard.Json["templating"]!["list"].Items()
            .Where(variable => variable.Text("type") == "query")
            .Select(variable => variable.Text("definition")!.Split('(', '{', ',')[1])
            .ShouldBeSubsetOf(metrics);
    }

    [Fact]
    public void Grafana_panels_have_unique_IDs_and_do_not_overlap()
    {
        var panels = Dashboard.Json["panels"].Items().ToList();
        panels.Select(panel => panel["id"]!.GetValue<int>()).ShouldBeUnique();
        panels.SelectMany(panel => GetCells(panel["gridPos"]!)).ShouldBeUnique();
    }

    [Fact]
    public async Task ConfigMap_contains_the_unchanged_Grafana_dashboard()
    {
        var configMap = (await tools.RenderAsync("metrics: { dashboard: { enabled: true } }")).Get("ConfigMap", "locks-redis-locking-dashboard");

        JsonNode.DeepEquals(JsonNode.Parse(configMap.Data["redis-locking.json"]), Dashboard.Json).ShouldBeTrue();
        configMap.MetadataLabels["grafana_dashboard"].ShouldBe("1");
    }

    private static IEnumerable<(int X, int Y)> GetCells(JsonNode position)
    {
        int GetNumber(string name) => position[name]!.GetValue<int>();
        return from x in Enumerable.Range(GetNumber("x"), GetNumber("w"))
               from y in Enumerable.Range(GetNumber("y"), GetNumber("h"))
               select (x, y);
    }

    /// <summary>Makes a service acquire, reject, hand off, renew, release and throttle, and then returns its metrics.</summary>
    private static async Task<string> CollectMetricsAsync()
    {
        var metricsPort = LoopbackPort.Pick().ToString(CultureInfo.InvariantCulture);
        await using var redis = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--maxmemory", "100mb"] });
        await using var service = await ServiceProcess.StartAsync(new Dictionary<string, string>
        {
            ["Redis__ConnectionString"] = redis.ConnectionString,
            ["Service__AllowAnonymous"] = "true",
            ["Service__MaxWaiting"] = "1",
            ["Metrics__Port"] = metricsPort,
        });
        using var http = new HttpClient { BaseAddress = service.Address };
        Task<HttpResponseMessage> AcquireAsync(string name, string wait) => http.PostAsJsonAsync($"v1/locks/{name}", new { wait });

        var lease = await ReadLeaseAsync(await AcquireAsync("a", "0s"));
        (await AcquireAsync("a", "0s")).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        var waiter = AcquireAsync("a", "30s");
        await Eventually.BecomesTrueAsync(async () => (await http.GetFromJsonAsync<JsonObject>("v1/locks/a"))!.Text("waiters") == "1", "a request is waiting");
        (await AcquireAsync("a", "1s")).StatusCode.ShouldBe(HttpStatusCode.TooManyRequests);
        (await http.PutAsync($"v1/leases/{lease}", content: null)).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await http.DeleteAsync($"v1/leases/{lease}")).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        await ReadLeaseAsync(await waiter.WithTestTimeout());

        var page = "";
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                page = await http.GetStringAsync(new Uri($"http://127.0.0.1:{metricsPort}/metrics"));
                return page.Contains("redis_memory_used", StringComparison.Ordinal);
            },
            "the service has measured the memory of Redis");
        return page;
    }

    private static async Task<string> ReadLeaseAsync(HttpResponseMessage response)
    {
        response.StatusCode.ShouldBe(HttpStatusCode.Created);
        return (await response.Content.ReadFromJsonAsync<JsonObject>())!.Text("lease")!;
    }
}
