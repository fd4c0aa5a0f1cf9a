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
    public async Task Locks_are_found_by_name_holder_and_prefix_and_counted(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        foreach (var (name, owner) in new[] { ("order:1", "Ann"), ("order:2", "bob"), ("user:1", "ann") })
            (await service.Http.PostAsync($"/v1/locks/{name}", new { owner })).Status.ShouldBe(HttpStatusCode.Created);
        await UntilReadAsync(service.Http);

        (await NamesAsync(service, "")).ShouldBe(["order:1", "order:2", "user:1"]);
        (await NamesAsync(service, "?search=ANN")).ShouldBe(["order:1", "user:1"]);
        (await NamesAsync(service, "?search=ann&prefix=order:")).ShouldBe(["order:1"]);
        (await NamesAsync(service, "?sort=-name")).ShouldBe(["user:1", "order:2", "order:1"]);
        (await NamesAsync(service, "?sort=holder")).ShouldBe(["order:1", "user:1", "order:2"]);
        (await NamesAsync(service, "?sort=age")).ShouldBe(["order:1", "order:2", "user:1"]);

        var first = (await service.Http.GetAsync("/v1/overview?size=1")).Json;
        (first.GetProperty("count").GetInt32(), first.GetProperty("locks").GetArrayLength(), first.GetProperty("isComplete").GetBoolean())
            .ShouldBe((3, 1, true));
    }

    [Fact]
    public async Task A_lock_is_there_as_soon_as_it_is_taken_and_gone_as_soon_as_it_is_released()
    {
        await using var service = await TestService.StartAsync(redis.Server);
        await UntilReadAsync(service.Http);
        for (var round = 0; round < 5; round++)
        {
            var taken = await service.Http.PostAsync("/v1/locks/order:1");
            (await NamesAsync(service, "")).ShouldBe(["order:1"]);
            await service.Http.DeleteAsync(taken.Lease);
            (await NamesAsync(service, "")).ShouldBeEmpty();
        }
    }

    [Fact]
    public async Task Requests_that_wait_for_a_mutex_are_counted_one_by_one()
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
                .Any(one => one.GetProperty("waiters").GetInt32() == 3),
            "the lock is listed as contended before any wait completes");

        await service.Http.DeleteAsync("/v1/locks/order:1");
        await Task.WhenAll(waiting);
    }

    [Fact]
    public async Task A_key_with_prefixes_sees_and_counts_only_its_own_locks()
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
        using var all = service.Http.With("all");
        using var orders = service.Http.With(key);
        foreach (var name in new[] { "order:1", "user:1" })
            (await all.PostAsync($"/v1/locks/{name}")).Status.ShouldBe(HttpStatusCode.Created);
        await UntilReadAsync(all);

        (await all.GetAsync("/v1/overview"))["count"].ShouldBe("2");
        var seen = await orders.GetAsync("/v1/overview?search=1");
        (seen["count"], seen.Json.GetProperty("groups")[0].GetProperty("prefix").GetString()).ShouldBe(("1", "order:"));
        seen.Text.ShouldNotContain("user:");
    }

    [Theory]
    [InlineData("?sort=color", "sort must be \"waiters\", \"name\", \"holder\" or \"age\", optionally with a leading minus sign.")]
    [InlineData("?size=0", "size must be from 1 to 1000; it is 0.")]
    public async Task A_wrong_query_is_told_what_is_allowed(string query, string detail)
    {
        await using var service = await TestService.StartAsync();

        var answer = await service.Http.GetAsync($"/v1/overview{query}");

        (answer.Status, answer["detail"]).ShouldBe((HttpStatusCode.BadRequest, detail));
    }

    // The service waits only briefly for its first scan of the locks, and then returns a partial result.
    private static Task UntilReadAsync(ServiceClient http) =>
        Eventually.BecomesTrueAsync(async () => (await http.GetAsync("/v1/overview")).Json.GetProperty("isComplete").GetBoolean(), "all locks were read");

    private static async Task<string[]> NamesAsync(TestService service, string query) =>
        [.. (await service.Http.GetAsync($"/v1/overview{query}")).Json.GetProperty("locks").EnumerateArray().Select(one => one.GetProperty("name").GetString()!)];
}
