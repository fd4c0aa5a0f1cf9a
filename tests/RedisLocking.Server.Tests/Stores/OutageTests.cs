using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Stores;

/// <summary>Tests the service while Redis is unavailable.</summary>
[Tier.System]
public sealed class OutageTests
{
    [Fact]
    public async Task Requests_get_503_during_a_Redis_outage_and_the_service_recovers()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(redis, TestService.ShortDeadline);
        var acquired = await service.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });
        acquired.Status.ShouldBe(HttpStatusCode.Created);
        redis.Pause();

        foreach (var response in await Task.WhenAll(
                     service.Http.PostAsync("/v1/locks/b"),
                     service.Http.PostAsync("/v1/locks/b", body: null, ("Idempotency-Key", "k")),
                     service.Http.PutAsync(acquired.Lease),
                     service.Http.GetAsync(acquired.Lease),
                     service.Http.GetAsync("/v1/locks"),
                     service.Http.GetAsync("/v1/locks/a"),
                     service.Http.DeleteAsync("/v1/locks/a"),
                     service.Http.GetAsync("/v1/kv/a"),
                     service.Http.PutAsync("/v1/kv/a", 1, ("If-None-Match", "*")),
                     service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "get", key = "a" } } }),
                     service.Http.PostAsync("/v1/sequences/a"),
                     service.Http.DeleteAsync(acquired.Lease)))
        {
            response.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
            response.Problem.ShouldBe("unavailable");
            response.Headers["Retry-After"].ShouldBe("1");
        }

        (await service.Http.GetAsync("/readyz")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await service.Http.GetAsync("/healthz")).Status.ShouldBe(HttpStatusCode.OK);

        redis.Resume();
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/readyz")).Status == HttpStatusCode.OK, "the service is ready again");
    }

    [Fact]
    public async Task Service_starts_without_Redis_and_tokens_increase_after_a_flush()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.KillAsync();
        await using var service = await TestService.StartAsync(redis, TestService.ShortDeadline);
        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);

        await redis.RestartAsync();
        ServiceResponse? acquired = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                acquired = await service.Http.PostAsync("/v1/locks/a");
                return acquired.Status == HttpStatusCode.Created;
            },
            "the lock is acquired");
        await redis.CliAsync("FLUSHALL");

        (await service.Http.PostAsync("/v1/locks/a")).Token.ShouldBeGreaterThan(acquired!.Token);
        (await service.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
    }
}
