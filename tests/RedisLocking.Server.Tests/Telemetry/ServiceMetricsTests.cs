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
    public async Task A_replica_that_is_only_probed_and_scraped_has_its_counters_at_0()
    {
        await using var replica = await StartAsync(port => TestService.StartAsync(redis.Server, port));

        await Eventually.BecomesTrueAsync(async () => (await replica.Http.GetAsync("/readyz")).Status == HttpStatusCode.OK, "it is ready");
        await replica.Http.GetAsync("/healthz");

        foreach (var counter in new[] { "acquisitions", "releases", "renewals", "leases_lost", "service_unavailable", "service_waiting_refused" })
            (await replica.ReadAsync($"redislocking_{counter}_total")).Values.Distinct().ShouldBe([0], counter);
        foreach (var histogram in new[]
        {
            "redislocking_wait_duration_seconds",
            "redislocking_hold_duration_seconds",
            "redislocking_call_locks",
            "http_server_request_duration_seconds",
        })
            (await replica.ReadAsync($"{histogram}_count")).ShouldBeEmpty(histogram);
        (await replica.ReadAsync("redislocking_service_uptime_seconds"))[""].ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task The_counters_of_values_start_at_0_with_their_store()
    {
        await using var replica = await StartAsync(port => TestService.StartAsync(redis.Server, port));

        await replica.Http.GetAsync("/v1/kv/a");

        foreach (var metric in new[] { "watches", "watch_changes_total", "history_misses_total" })
            (await replica.ReadAsync($"redislocking_store_{metric}"))[""].ShouldBe(0, metric);
    }

    [Fact]
    [Tier.System]
    public async Task Each_request_that_Redis_fails_is_counted_also_one_that_never_asks_for_its_lock()
    {
        await using var server = await RedisServer.StartAsync();
        await using var replica = await StartAsync(port => TestService.StartAsync(server, port, TestService.ShortDeadline));
        var held = await replica.Http.PostAsync("/v1/locks/a");
        (await replica.Http.PostAsync("/v1/locks/a", new { mode = "read" })).Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
        await server.KillAsync();

        var answers = await Task.WhenAll(
            replica.Http.PostAsync("/v1/locks/b"),
            replica.Http.PostAsync("/v1/locks/c", body: null, ("Idempotency-Key", "c")),
            replica.Http.PutAsync(held.Lease));
        await Eventually.BecomesTrueAsync(
            async () => (await replica.Http.GetAsync("/readyz")).Status == HttpStatusCode.ServiceUnavailable, "a probe has failed too");

        answers.Select(answer => answer.Status).ShouldAllBe(status => status == HttpStatusCode.ServiceUnavailable);
        await ShouldSumToAsync("=3", Unavailable, replica);
    }

    [Fact]
    public async Task The_gauge_of_the_keys_file_is_1_while_it_is_wrong()
    {
        const string Wrong = "redislocking_service_keys_file_wrong";
        await using var replica = await StartAsync(port => TestService.StartAsync(port));
        var ring = replica.Service.Services.GetRequiredService<ApiKeyRing>();
        (await replica.ReadAsync(Wrong))[""].ShouldBe(0);

        ring.TryReplace(KeysFile.Parse("{"));
        (await replica.ReadAsync(Wrong))[""].ShouldBe(1);

        ring.TryReplace(KeysFile.Parse($$"""{"ApiKeys":[{"Name":"one","Hash":"{{NewApiKey.Create().Hash}}","Scopes":["lock"]}]}"""));
        (await replica.ReadAsync(Wrong))[""].ShouldBe(0);
    }
}
