using System.Net;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Contention;

/// <summary>Tests that a successful request counts as contention only if another caller held the lock.</summary>
[Tier.Redis]
public sealed class WaitDetectionTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData("memory", "locks", """ "mode": "exclusive" """)]
    [InlineData("memory", "locks", """ "mode": "write" """)]
    [InlineData("memory", "locks", """ "permits": 1 """)]
    [InlineData("memory", "elections", """ "value": "a" """)]
    [InlineData("redis", "locks", """ "mode": "exclusive" """)]
    [InlineData("redis", "locks", """ "mode": "write" """)]
    [InlineData("redis", "locks", """ "permits": 1 """)]
    [InlineData("redis", "elections", """ "value": "a" """)]
    public async Task Lock_is_contended_only_after_a_request_waited_for_its_holder(string store, string route, string json)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var first = await AcquireAsync(service, route, json);
        (await GetContendedCountAsync(service)).ShouldBe(0);

        var second = AcquireAsync(service, route, json);
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the second request waits");
        await service.Http.DeleteAsync(first.Lease);
        await second;

        (await GetContendedCountAsync(service)).ShouldBe(1);
    }

    [Theory]
    [InlineData("memory", """ "mode": "read" """)]
    [InlineData("redis", """ "mode": "read" """)]
    [InlineData("redis", """ "permits": 50 """)]
    public async Task Concurrent_holders_that_share_a_lock_are_not_contention(string store, string json)
    {
        await using var service = await TestService.StartAsync(store, redis);

        await Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
        {
            var acquired = await AcquireAsync(service, "locks", json);
            await service.Http.DeleteAsync(acquired.Lease);
        }));

        (await GetContendedCountAsync(service)).ShouldBe(0);
    }

    private static async Task<ServiceResponse> AcquireAsync(TestService service, string route, string json)
    {
        using var body = new StringContent($$"""{ {{json}}, "ttl": "10m", "wait": "50s" }""", Encoding.UTF8, "application/json");
        var response = await service.Http.PostAsync($"/v1/{route}/a", body);
        response.Status.ShouldBe(HttpStatusCode.Created, response.Text);
        return response;
    }

    // Counts only locks with a measured wait, because a lock is also listed while it has waiters.
    private static async Task<int> GetContendedCountAsync(TestService service)
    {
        var response = await service.Http.GetAsync("/v1/contention");
        return response.Json.GetProperty("locks").EnumerateArray().Count(info => info.GetProperty("p99").GetDouble() > 0);
    }
}
