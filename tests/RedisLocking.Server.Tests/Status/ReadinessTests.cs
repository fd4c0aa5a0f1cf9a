using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Status;

/// <summary>Tests that the service is ready exactly when renewals work, and that its metrics report the state of Redis.</summary>
[Tier.System]
public sealed class ReadinessTests
{
    [Theory]
    [InlineData("Redis:RestartHoldOff=10m")]
    [InlineData("Redis:ReplicaAcks=1")]
    public async Task Service_is_ready_while_only_acquisitions_fail(string setting)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(redis, setting);

        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);

        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/readyz")).Status == HttpStatusCode.OK, "the service is ready");
    }

    [Fact]
    public async Task Service_is_not_ready_when_Redis_rejects_renewals()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(redis);
        var held = await service.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });

        // The server has no replicas, so this setting makes it reject all writes.
        await redis.CliAsync("CONFIG", "SET", "min-replicas-to-write", "1");
        await Task.Delay(TimeSpan.FromSeconds(1.1)); // The service caches the result of a probe for one second.

        var renewal = service.Http.PutAsync(held.Lease);
        var probe = service.Http.GetAsync("/readyz");
        (await probe).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await renewal).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task Gauges_reflect_the_Redis_state_and_probes_acquire_no_lock()
    {
        var port = LoopbackPort.Pick();
        await using var redis = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--maxmemory", "100m"] });
        await using var service = await TestService.StartAsync(redis, $"Metrics:Port={port}", TestService.ShortDeadline);
        using var metrics = new ServiceClient(new Uri($"http://127.0.0.1:{port}"));
        string[] lines = [];
        Task WaitForLineAsync(string line) => Eventually.BecomesTrueAsync(
            async () =>
            {
                var response = await metrics.GetAsync("/metrics");
                lines = response.Text.Split('\n');
                return lines.Contains(line);
            },
            line);
        await service.Http.GetAsync("/readyz");

        await WaitForLineAsync("redislocking_service_redis_up 1");
        await WaitForLineAsync($"redislocking_service_redis_memory_max_bytes{{server_address=\"{redis.Endpoint}\"}} 100000000");
        lines.ShouldContain(
            line => line.StartsWith($"redislocking_service_redis_memory_used_bytes{{server_address=\"{redis.Endpoint}\"}} ", StringComparison.Ordinal));
        lines.ShouldContain("redislocking_service_writes_refused_total 0");
        lines.ShouldNotContain(line => line.Contains("/readyz", StringComparison.Ordinal));
        lines.Where(line => line.StartsWith("redislocking_acquisitions_total", StringComparison.Ordinal)).ShouldAllBe(line => line.EndsWith(" 0"));

        await redis.KillAsync();
        await WaitForLineAsync("redislocking_service_redis_up 0");
    }
}
