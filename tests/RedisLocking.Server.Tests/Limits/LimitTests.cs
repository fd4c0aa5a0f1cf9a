using System.Net;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Tests the limits on waiting requests and on the request rate.</summary>
[Tier.Unit]
public sealed class LimitTests
{
    [Fact]
    public async Task Requests_above_MaxWaiting_get_429_immediately()
    {
        await using var service = await TestService.StartAsync("Service:MaxWaiting=50", "Service:RequestsPerSecond=100000");
        var held = await service.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });
        var waiterLimit = service.Services.GetRequiredService<WaiterLimit>();
        var waiting = Enumerable.Range(0, 50).Select(_ => service.Http.PostAsync("/v1/locks/a", new { wait = "55s" })).ToList();
        await Eventually.BecomesTrueAsync(() => waiterLimit.Count == 50, "all requests are waiting");

        var rejected = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => service.Http.PostAsync("/v1/locks/a", new { wait = "55s" })));

        rejected.ShouldAllBe(
            response => response.Status == HttpStatusCode.TooManyRequests && response.Headers["Retry-After"] == "1" && response.Problem == "too-many-requests");

        // The limit applies to every request that can wait, even for a free lock, but not to a request without a wait.
        (await service.Http.PostAsync("/v1/locks/b", new { wait = "55s" })).Status.ShouldBe(HttpStatusCode.TooManyRequests);
        (await service.Http.PostAsync("/v1/locks/b")).Status.ShouldBe(HttpStatusCode.Created);

        // The admitted requests still acquire the lock in turn.
        await service.Http.DeleteAsync(held.Lease);
        for (var left = waiting.Count; left > 0; left--)
        {
            var served = await Task.WhenAny(waiting);
            waiting.Remove(served);
            (await served).Status.ShouldBe(HttpStatusCode.Created);
            await service.Http.DeleteAsync((await served).Lease);
        }

        waiterLimit.Count.ShouldBe(0);
    }

    [Fact]
    public async Task Requests_above_the_rate_limit_get_429()
    {
        await using var service = await TestService.StartAsync("Service:RequestsPerSecond=5");

        var responses = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => service.Http.GetAsync("/v1/locks/a")));

        responses.Count(response => response.Status == HttpStatusCode.TooManyRequests).ShouldBeGreaterThan(0);
        responses.Count(response => response.Status == HttpStatusCode.NotFound).ShouldBeGreaterThanOrEqualTo(5);
        (await service.Http.GetAsync("/healthz")).Status.ShouldBe(HttpStatusCode.OK);
        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/locks/a")).Status == HttpStatusCode.NotFound, "requests are accepted again");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    [InlineData(19)]
    [InlineData(10_000)]
    public void Token_bucket_is_replenished_at_the_configured_rate(int perSecond)
    {
        var bucket = LimitServices.CreateBucketOptions(perSecond);

        var rate = bucket.TokensPerPeriod / bucket.ReplenishmentPeriod.TotalSeconds;

        rate.ShouldBe(perSecond, tolerance: 0.01);
    }

    [Fact]
    public async Task Sign_in_endpoint_returns_401_while_anonymous_callers_are_rate_limited()
    {
        // This rate gives anonymous callers the minimum of 10 requests per second, which even a busy machine exceeds.
        await using var service = await TestService.StartAsync(
            "Service:RequestsPerSecond=1000",
            "Service:ApiKeys:0:Name=one", $"Service:ApiKeys:0:Hash=sha256:{new string('0', 64)}", "Service:ApiKeys:0:Scopes:0=read");

        var others = await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => service.Http.GetAsync("/v1/locks")));
        var signingIn = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => service.Http.GetAsync("/v1/service")));

        others.ShouldContain(response => response.Status == HttpStatusCode.TooManyRequests);
        signingIn.ShouldAllBe(response => response.Status == HttpStatusCode.Unauthorized);
    }
}
