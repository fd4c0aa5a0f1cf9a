using System.Globalization;
using System.Net;
using System.Text;
using RedisLocking.Optimistic;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Values;

/// <summary>Tests values over HTTP, in memory and on Redis.</summary>
[Tier.Redis]
public sealed class ValueTests(RedisServerFixture redis)
{
    private static readonly (string, string) IfNoneMatchAny = ("If-None-Match", "*");

    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Value_is_created_read_updated_and_deleted_with_version_preconditions(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var http = service.Http;

        var created = await http.PutAsync("/v1/kv/settings", new { limit = 3 }, IfNoneMatchAny);
        created.Status.ShouldBe(HttpStatusCode.Created);
        var read = await http.GetAsync("/v1/kv/settings");
        read.Text.ShouldBe("""{"limit":3}""");
        read.Headers["ETag"].ShouldBe(created.Headers["ETag"]);
        read.Headers["Content-Type"].ShouldBe("application/json");
        (await http.GetAsync("/v1/kv/settings", ("If-None-Match", created.Headers["ETag"]))).Status.ShouldBe(HttpStatusCode.NotModified);

        var changed = await http.PutAsync("/v1/kv/settings", new { limit = 5 }, ("If-Match", created.Headers["ETag"]));
        changed.Status.ShouldBe(HttpStatusCode.NoContent);
        changed.Headers["ETag"].ShouldNotBe(created.Headers["ETag"]);
        foreach (var stale in new[]
                 {
                     await http.PutAsync("/v1/kv/settings", new { limit = 7 }, ("If-Match", created.Headers["ETag"])),
                     await http.PutAsync("/v1/kv/settings", new { limit = 7 }, IfNoneMatchAny),
                     await http.PutAsync("/v1/kv/settings", new { limit = 7 }, ("If-Match", "\"another's\"")),
                     await http.DeleteAsync("/v1/kv/settings", ("If-Match", created.Headers["ETag"])),
                 })
        {
            stale.Status.ShouldBe(HttpStatusCode.PreconditionFailed);
            stale.Problem.ShouldBe("stale");
            stale.Headers["ETag"].ShouldBe(changed.Headers["ETag"]);
            stale.Json.GetProperty("version").GetInt64().ToString(CultureInfo.InvariantCulture).ShouldBe(changed.Headers["ETag"].Trim('"'));
        }

        (await http.GetAsync("/v1/kv/settings")).Text.ShouldBe("""{"limit":5}""");
        (await http.DeleteAsync("/v1/kv/settings", ("If-Match", changed.Headers["ETag"]))).Status.ShouldBe(HttpStatusCode.NoContent);
        var gone = await http.GetAsync("/v1/kv/settings");
        gone.Status.ShouldBe(HttpStatusCode.NotFound);
        gone.Problem.ShouldBe("not-found");
        foreach (var missing in new[]
        {
            await http.PutAsync("/v1/kv/settings", 1, ("If-Match", "*")),
            await http.DeleteAsync("/v1/kv/settings", ("If-Match", "*")),
        })
        {
            missing.Status.ShouldBe(HttpStatusCode.PreconditionFailed);
            missing["version"].ShouldBe("0");
            missing.Headers.ContainsKey("ETag").ShouldBeFalse();
        }
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Concurrent_conditional_increments_lose_no_update(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PutAsync("/v1/kv/counter", 0, IfNoneMatchAny);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            for (var added = 0; added < 10;)
            {
                var read = await service.Http.GetAsync("/v1/kv/counter");
                var written = await service.Http.PutAsync(
                    "/v1/kv/counter", int.Parse(read.Text, CultureInfo.InvariantCulture) + 1, ("If-Match", read.Headers["ETag"]));
                if (written.Status == HttpStatusCode.NoContent)
                    added++;
                else
                    written.Status.ShouldBe(HttpStatusCode.PreconditionFailed);
            }
        }))).WithTestTimeout();

        (await service.Http.GetAsync("/v1/kv/counter")).Text.ShouldBe("80");
    }

    [Theory]
    [InlineData("null")]
    [InlineData("true")]
    [InlineData("1e400")]
    [InlineData("9007199254740993")]
    [InlineData("\"größer 🔒 <b>\"")]
    [InlineData("[1,[2,{\"a\":null}]]")]
    [InlineData("{}")]
    public async Task Any_JSON_value_round_trips_unchanged(string json)
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PutAsync("/v1/kv/a", CreateJsonContent($" {json}\n"), IfNoneMatchAny)).Status.ShouldBe(HttpStatusCode.Created);

        (await service.Http.GetAsync("/v1/kv/a")).Text.ShouldBe(json);
    }

    [Theory]
    [InlineData("a/b")]
    [InlineData("a%2Fb")]
    [InlineData("a%252Fb")]
    [InlineData("%7Border:42%7D:line")]
    [InlineData("%0A")]
    public async Task Value_key_can_contain_special_characters(string path)
    {
        await using var service = await TestService.StartAsync(redis.Server);

        (await service.Http.PutAsync($"/v1/kv/{path}", 1, IfNoneMatchAny)).Status.ShouldBe(HttpStatusCode.Created);

        (await service.Http.GetAsync($"/v1/kv/{path}")).Text.ShouldBe("1");
    }

    [Fact]
    public async Task Library_and_service_clients_share_values()
    {
        var prefix = $"{Guid.NewGuid():N}";
        await using var service = await TestService.StartAsync(redis.Server, $"Store:KeyPrefix={prefix}");
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = prefix, OperationDeadline = TimeSpan.FromSeconds(30) });
        var entry = await store.PutAsync("{order:42}:state", "new");
        await store.Sequence("invoice").NextAsync(3);

        (await service.Http.PutAsync("/v1/kv/{order:42}:state", "paid", ("If-Match", $"\"{entry.Version}\""))).Status.ShouldBe(HttpStatusCode.NoContent);

        (await store.GetAsync<string>("{order:42}:state"))!.Value.ShouldBe("paid");
        (await store.Group("order:42").GetVersionAsync()).ShouldBeGreaterThan(entry.ModifyRevision);
        (await service.Http.PostAsync("/v1/sequences/invoice"))["first"].ShouldBe("4");
    }

    private static StringContent CreateJsonContent(string text) => new(text, Encoding.UTF8, "application/json");
}
