using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using static RedisLocking.Server.Tests.Telemetry.MeteredService;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests the service metrics that the alerts use.</summary>
[Tier.Redis]
public sealed class ServiceMetricsTests(RedisServerFixture redis)
{
    private const string Unavailable = "redislocking_service_unavailable_total";

    [Fact]
    public async Task Idle_instance_exports_its_counters_as_0()
    {
        await using var instance = await StartAsync(portSetting => TestService.StartAsync(redis.Server, portSetting));

        await Eventually.BecomesTrueAsync(async () => (await instance.Http.GetAsync("/readyz")).Status == HttpStatusCode.OK, "the service is ready");
        await instance.Http.GetAsync("/healthz");

        foreach (var counter in new[] { "acquisitions", "releases", "renewals", "leases_lost", "service_unavailable", "service_waiting_refused" })
            (await instance.ReadAsync($"redislocking_{counter}_total")).Values.Distinct().ShouldBe([0], counter);
        foreach (var histogram in new[]
        {
            "redislocking_wait_duration_seconds",
            "redislocking_hold_duration_seconds",
            "redislocking_call_locks",
            "http_server_request_duration_seconds",
        })
            (await instance.ReadAsync($"{histogram}_count")).ShouldBeEmpty(histogram);
        (await instance.ReadAsync("redislocking_service_uptime_seconds"))[""].ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Store_counters_start_at_0_when_the_store_is_first_used()
    {
        await using var instance = await StartAsync(portSetting => TestService.StartAsync(redis.Server, portSetting));

        await instance.Http.GetAsync("/v1/kv/a");

        foreach (var metric in new[] { "watches", "watch_changes_total", "history_misses_total" })
            (await instance.ReadAsync($"redislocking_store_{metric}"))[""].ShouldBe(0, metric);
    }

    [Fact]
    [Tier.System]
    public async Task Every_request_that_fails_because_of_Redis_is_counted_as_unavailable()
    {
        await using var server = await RedisServer.StartAsync();
        await using var instance = await StartAsync(portSetting => TestService.StartAsync(server, portSetting, TestService.ShortDeadline));
        var held = await instance.Http.PostAsync("/v1/locks/a");

        // This request fails for a reason other than an outage, so it must not be counted.
        (await instance.Http.PostAsync("/v1/locks/a", new { mode = "read" })).Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
        await server.KillAsync();

        var responses = await Task.WhenAll(
            instance.Http.PostAsync("/v1/locks/b"),
            instance.Http.PostAsync("/v1/locks/c", body: null, ("Idempotency-Key", "c")),
            instance.Http.PutAsync(held.Lease));
        await Eventually.BecomesTrueAsync(
            async () => (await instance.Http.GetAsync("/readyz")).Status == HttpStatusCode.ServiceUnavailable, "a probe has failed too");

        responses.Select(response => response.Status).ShouldAllBe(status => status == HttpStatusCode.ServiceUnavailable);
        await ShouldSumToAsync("=3", Unavailable, instance); // The metric has no labels, so nothing precedes the equals sign.
    }

    [Fact]
    public async Task Keys_file_gauge_is_1_while_the_file_is_invalid()
    {
        const string KeysFileGauge = "redislocking_service_keys_file_wrong";
        await using var instance = await StartAsync(portSetting => TestService.StartAsync(portSetting));
        var ring = instance.Service.Services.GetRequiredService<ApiKeyRing>();
        (await instance.ReadAsync(KeysFileGauge))[""].ShouldBe(0);

        ring.TryReplace(KeysFile.Parse("{"));
        (await instance.ReadAsync(KeysFileGauge))[""].ShouldBe(1);

        ring.TryReplace(KeysFile.Parse($$"""{"ApiKeys":[{"Name":"one","Hash":"{{NewApiKey.Create().Hash}}","Scopes":["lock"]}]}"""));
        (await instance.ReadAsync(KeysFileGauge))[""].ShouldBe(0);
    }
}
