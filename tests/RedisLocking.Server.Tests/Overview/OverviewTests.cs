using System.Net;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Overview;

/// <summary>Tests <c>GET /v1/overview</c>.</summary>
[Tier.Redis]
public sealed class OverviewTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Overview_filters_sorts_and_counts_locks(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        foreach (var (name, owner) in new[] { ("order:1", "Ann"), ("order:2", "bob"), ("user:1", "ann") })
            (await service.Http.PostAsync($"/v1/locks/{name}", new { owner })).Status.ShouldBe(HttpStatusCode.Created);
        await WaitUntilScannedAsync(service.Http);

        (await GetNamesAsync(service, "")).ShouldBe(["order:1", "order:2", "user:1"]);
        (await GetNamesAsync(service, "?search=ANN")).ShouldBe(["order:1", "user:1"]);
        (await GetNamesAsync(service, "?search=ann&prefix=order:")).ShouldBe(["order:1"]);
        (await GetNamesAsync(service, "?sort=-name")).ShouldBe(["user:1", "order:2", "order:1"]);
        (await GetNamesAsync(service, "?sort=holder")).ShouldBe(["order:1", "user:1", "order:2"]);
        (await GetNamesAsync(service, "?sort=age")).ShouldBe(["order:1", "order:2", "user:1"]);

        var firstPage = (await service.Http.GetAsync("/v1/overview?size=1")).Json;
        firstPage.GetProperty("count").GetInt32().ShouldBe(3);
        firstPage.GetProperty("locks").GetArrayLength().ShouldBe(1);
        firstPage.GetProperty("isComplete").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task Overview_reflects_acquisitions_and_releases_immediately()
    {
        await using var service = await TestService.StartAsync(redis.Server);
        await WaitUntilScannedAsync(service.Http);
        for (var round = 0; round < 5; round++)
        {
            var acquired = await service.Http.PostAsync("/v1/locks/order:1");
            (await GetNamesAsync(service, "")).ShouldBe(["order:1"]);
            await service.Http.DeleteAsync(acquired.Lease);
            (await GetNamesAsync(service, "")).ShouldBeEmpty();
        }
    }

    [Fact]
    public async Task Overview_counts_each_request_that_waits_for_a_mutex()
    {
        await using var service = await TestService.StartAsync(redis.Server);
        await service.Http.PostAsync("/v1/locks/order:1");
        var waiting = Enumerable.Range(0, 3).Select(_ => service.Http.PostAsync("/v1/locks/order:1", new { wait = "50s", ttl = "100ms" })).ToList();

        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/overview")).Json.GetProperty("waiters").GetInt32() == 3, "three requests wait");
        (await service.Http.GetAsync("/v1/locks/order:1")).Json.GetProperty("waiters").GetInt32().ShouldBe(3);
        await Eventually.BecomesTrueAsync(
            async () => (await service.Http.GetAsync("/v1/contention")).Json
                .GetProperty("locks")
                .EnumerateArray()
                .Any(info => info.GetProperty("waiters").GetInt32() == 3),
            "the lock is listed as contended before any wait completes");

        // Force-release the lock, so that the waiting requests complete.
        await service.Http.DeleteAsync("/v1/locks/order:1");
        await Task.WhenAll(waiting);
    }

    [Fact]
    public async Task Overview_includes_only_the_locks_in_the_prefix_of_the_key()
    {
        const string key = "a-key-with-a-prefix";
        await using var service = await TestService.StartAsync("Production",
        [
            "Service:ApiKeys:0:Name=orders",
            $"Service:ApiKeys:0:Hash=sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}",
            "Service:ApiKeys:0:Scopes:0=admin",
            "Service:ApiKeys:0:Prefixes:0=order:",
            "Service:ApiKeys:1:Name=all",
            $"Service:ApiKeys:1:Hash=sha256:{Convert.ToHexStringLower(SHA256.HashData("all"u8))}",
            "Service:ApiKeys:1:Scopes:0=admin",
        ]);
        using var unrestricted = service.Http.WithApiKey("all");
        using var orders = service.Http.WithApiKey(key);
        foreach (var name in new[] { "order:1", "user:1" })
            (await unrestricted.PostAsync($"/v1/locks/{name}")).Status.ShouldBe(HttpStatusCode.Created);
        await WaitUntilScannedAsync(unrestricted);

        (await unrestricted.GetAsync("/v1/overview"))["count"].ShouldBe("2");
        var overview = await orders.GetAsync("/v1/overview?search=1");
        overview["count"].ShouldBe("1");
        overview.Json.GetProperty("groups")[0].GetProperty("prefix").GetString().ShouldBe("order:");
        overview.Text.ShouldNotContain("user:");
    }

    [Theory]
    [InlineData("?sort=color", "sort must be \"waiters\", \"name\", \"holder\" or \"age\", optionally with a leading minus sign.")]
    [InlineData("?size=0", "size must be from 1 to 1000; it is 0.")]
    public async Task Invalid_overview_query_returns_400_with_the_allowed_values(string query, string detail)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.GetAsync($"/v1/overview{query}");

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response["detail"].ShouldBe(detail);
    }

    // The service waits only briefly for its first scan of the locks, and then returns a partial result.
    private static Task WaitUntilScannedAsync(ServiceClient http) =>
        Eventually.BecomesTrueAsync(async () => (await http.GetAsync("/v1/overview")).Json.GetProperty("isComplete").GetBoolean(), "all locks were read");

    private static async Task<string[]> GetNamesAsync(TestService service, string query)
    {
        var response = await service.Http.GetAsync($"/v1/overview{query}");
        return [.. response.Json.GetProperty("locks").EnumerateArray().Select(info => info.GetProperty("name").GetString()!)];
    }
}
