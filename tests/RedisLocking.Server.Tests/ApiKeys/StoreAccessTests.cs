using System.Net;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests authorization for values and sequences.</summary>
[Tier.Unit]
public sealed class StoreAccessTests
{
    private static readonly (string, string) IfNoneMatchAny = ("If-None-Match", "*");
    private static readonly (string Scope, NewApiKey Key)[] Keys =
    [
        .. new[] { "lock", "read", "store-read", "store", "admin" }.Select(scope => (scope, NewApiKey.Create())),
    ];
    private static readonly NewApiKey OrdersKey = NewApiKey.Create();

    [Theory]
    [InlineData(null, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized)]
    [InlineData("lock", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("read", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("store-read", HttpStatusCode.OK, HttpStatusCode.Forbidden)]
    [InlineData("store", HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData("admin", HttpStatusCode.OK, HttpStatusCode.OK)]
    public async Task Key_allows_only_the_value_operations_in_its_scope(string? scope, HttpStatusCode readStatus, HttpStatusCode writeStatus)
    {
        await using var service = await StartAsync();
        using var admin = service.Http.WithApiKey(GetKey("admin"));
        await admin.PutAsync("/v1/kv/a", 1, IfNoneMatchAny);
        using var client = scope is null ? new ServiceClient(service.Address) : service.Http.WithApiKey(GetKey(scope));

        foreach (var result in new[] { await client.GetAsync("/v1/kv/a"), await client.GetAsync("/v1/sequences/a") })
            result.Status.ShouldBe(readStatus);
        foreach (var result in new[]
                 {
                     await client.PostAsync("/v1/kv", new { then = new[] { new { op = "get", key = "a" } } }), await client.PostAsync("/v1/sequences/a"),
                     await client.PutAsync("/v1/sequences/a", new { next = 5 }), await client.PatchAsync("/v1/sequences/a", new { add = 1 }),
                 })
            result.Status.ShouldBe(writeStatus);
        foreach (var (result, successStatus) in new[]
        {
            (await client.PutAsync("/v1/kv/b", 1, IfNoneMatchAny), HttpStatusCode.Created),
            (await client.DeleteAsync("/v1/kv/a", ("If-Match", "*")), HttpStatusCode.NoContent),
        })
            result.Status.ShouldBe(writeStatus == HttpStatusCode.OK ? successStatus : writeStatus);
    }

    [Fact]
    public async Task Prefixed_key_cannot_access_values_groups_or_sequences_outside_its_prefix()
    {
        await using var service = await StartAsync();
        using var orders = service.Http.WithApiKey(OrdersKey.Key);

        foreach (var key in new[] { "order:1", "{order:1}:line", "a{order:1}" })
        {
            (await orders.PutAsync($"/v1/kv/{key}", 1, IfNoneMatchAny)).Status.ShouldBe(HttpStatusCode.Created);
            (await ExecuteAsync(orders, new { op = "get", key })).Status.ShouldBe(HttpStatusCode.OK);
        }

        (await ExecuteAsync(orders, new { op = "group", key = "order:1" })).Status.ShouldBe(HttpStatusCode.OK);
        (await orders.PostAsync("/v1/sequences/order:1")).Status.ShouldBe(HttpStatusCode.OK);

        // The last key starts with the allowed prefix, but belongs to a group outside it.
        foreach (var key in new[] { "invoice:1", "{invoice:1}:line", "order:{invoice:1}" })
        {
            foreach (var result in new[]
                     {
                         await orders.GetAsync($"/v1/kv/{key}"),
                         await orders.PutAsync($"/v1/kv/{key}", 1, IfNoneMatchAny),
                         await orders.DeleteAsync($"/v1/kv/{key}", ("If-Match", "*")),
                         await ExecuteAsync(orders, new { op = "put", key, value = 1 }),
                         await ExecuteAsync(orders, new { op = "transaction", transaction = new { @else = new[] { new { op = "delete", key } } } }),
                         await orders.PostAsync("/v1/kv", new { compare = new[] { new { target = "version", key, @operator = "equal", operand = 0 } } }),
                     })
            {
                result.Status.ShouldBe(HttpStatusCode.Forbidden, key);
                result.Problem.ShouldBe("forbidden", key);
            }
        }

        foreach (var result in new[]
                 {
                     await ExecuteAsync(orders, new { op = "group", key = "invoice:1" }),
                     await orders.GetAsync("/v1/sequences/invoice"),
                     await orders.PostAsync("/v1/sequences/invoice"),
                     await orders.PostAsync(
                         "/v1/kv", new { compare = new[] { new { target = "group", key = "invoice:1", @operator = "equal", operand = 0 } } }),
                 })
            result.Status.ShouldBe(HttpStatusCode.Forbidden);
    }

    [Theory]
    [InlineData("/v1/kv")]
    [InlineData("/v1/changes?after=0")]
    public async Task Listing_all_values_with_a_prefixed_key_returns_403_with_the_allowed_prefixes(string path)
    {
        await using var service = await StartAsync();
        using var orders = service.Http.WithApiKey(OrdersKey.Key);

        var response = await orders.GetAsync(path);

        response.Status.ShouldBe(HttpStatusCode.Forbidden);
        response["detail"].ShouldContain("Add the query parameter prefix");
        response["detail"].ShouldContain("'order:'");
    }

    private static Task<ServiceResponse> ExecuteAsync(ServiceClient client, object operation) => client.PostAsync("/v1/kv", new { then = new[] { operation } });

    private static string GetKey(string scope) => Keys.Single(entry => entry.Scope == scope).Key.Key;

    private static Task<TestService> StartAsync() => TestService.StartAsync("Production",
    [
        .. Keys.SelectMany((entry, index) => CreateKeySettings(entry.Scope, entry.Key, entry.Scope, index)),
        .. CreateKeySettings("orders", OrdersKey, "store", Keys.Length),
        $"Service:ApiKeys:{Keys.Length}:Prefixes:0=order:",
    ]);

    private static string[] CreateKeySettings(string name, NewApiKey key, string scope, int index) =>
        [$"Service:ApiKeys:{index}:Name={name}", $"Service:ApiKeys:{index}:Hash={key.Hash}", $"Service:ApiKeys:{index}:Scopes:0={scope}"];
}
