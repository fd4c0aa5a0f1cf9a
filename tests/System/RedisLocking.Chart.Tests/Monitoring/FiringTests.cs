using RedisLocking.Chart.Tests.Rendering;

namespace RedisLocking.Chart.Tests.Monitoring;

/// <summary>Tests the rendered alerts with real Prometheus, service and Redis processes. Run them with <c>tests/run.sh alerts</c>.</summary>
[Trait("Category", "Alerts")]
public sealed class FiringTests(WatchedCluster cluster) : IClassFixture<WatchedCluster>
{
    public static TheoryData<string> Names => [.. Incidents.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Incident_fires_its_alerts_and_no_others(string incident)
    {
        var installation = await cluster.IncidentRuns[incident];

        (await installation.GetFiredAlertsAsync()).ShouldBe(Incidents.All[incident].Alerts, ignoreOrder: true);
    }

    [Fact]
    public async Task Idle_installation_fires_no_alert_during_startup_or_a_rolling_restart()
    {
        var idle = await cluster.Idle;

        (await idle.GetFiredAlertsAsync()).ShouldBeEmpty();

        // Confirm that Prometheus scraped replacement instances too, and that the probes incremented no counter.
        (await cluster.Prometheus.QueryAsync($"count(count_over_time(redislocking_service_waiting{{job='{idle.Job}'}}[1h])) >= 3")).ShouldNotBeEmpty();
        (await cluster.Prometheus.QueryAsync($"{{job='{idle.Job}', __name__=~'(redislocking|http_server)_.*_(total|count)'}} > 0")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Prometheus_evaluates_each_rule_and_each_query_of_the_dashboard()
    {
        await cluster.Idle;

        var rules = (await cluster.Prometheus.GetAsync("rules"))["groups"].Items().SelectMany(group => group["rules"].Items());
        rules.Select(rule => rule.Text("lastError") ?? rule.Text("health")).Distinct().ShouldBe(["ok"]);

        // QueryAsync fails the test if Prometheus rejects the expression.
        foreach (var (_, expression, _) in Dashboard.Queries)
            await cluster.Prometheus.QueryAsync(expression.Replace("$job", ".*").Replace("$instance", ".*").Replace("$__rate_interval", "5m"));
    }
}
