using System.Net;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests authorization for elections.</summary>
[Tier.Unit]
public sealed class ElectionAccessTests
{
    private static readonly (string Scope, NewApiKey Key)[] Keys = [.. new[] { "lock", "read", "store", "admin" }.Select(scope => (scope, NewApiKey.Create()))];
    private static readonly NewApiKey OrdersKey = NewApiKey.Create();

    [Theory]
    [InlineData(null, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized)]
    [InlineData("store", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("read", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden, HttpStatusCode.OK)]
    [InlineData("lock", HttpStatusCode.Created, HttpStatusCode.NoContent, HttpStatusCode.Forbidden)]
    [InlineData("admin", HttpStatusCode.Created, HttpStatusCode.NoContent, HttpStatusCode.OK)]
    public async Task Key_allows_only_the_election_operations_in_its_scope(
        string? scope, HttpStatusCode campaignStatus, HttpStatusCode proclaimStatus, HttpStatusCode readStatus)
    {
        await using var service = await StartAsync();
        using var admin = service.Http.WithApiKey(GetKey("admin"));
        var elected = await admin.PostAsync("/v1/elections/billing", new { value = "a" });
        using var client = scope is null ? new ServiceClient(service.Address) : service.Http.WithApiKey(GetKey(scope));

        (await client.PostAsync("/v1/elections/other", new { value = "b" })).Status.ShouldBe(campaignStatus);
        (await client.PutAsync(elected.Lease + "/value", new { value = "b" })).Status.ShouldBe(proclaimStatus);
        (await client.GetAsync("/v1/elections/billing")).Status.ShouldBe(readStatus);
        if (readStatus == HttpStatusCode.OK)
        {
            // ObserveAsync asserts that the response is an event stream.
            var stream = await client.ObserveAsync("billing");
            await stream.DisposeAsync();
        }
        else
        {
            var response = await client.GetAsync("/v1/elections/billing", ("Accept", "text/event-stream"));
            response.Status.ShouldBe(readStatus);
        }
    }

    [Fact]
    public async Task Prefixed_key_cannot_access_elections_outside_its_prefix()
    {
        await using var service = await StartAsync();
        using var admin = service.Http.WithApiKey(GetKey("admin"));
        using var orders = service.Http.WithApiKey(OrdersKey.Key);
        var billingLeader = await admin.PostAsync("/v1/elections/billing", new { value = "a" });

        (await orders.PostAsync("/v1/elections/order:leader", new { value = "a" })).Status.ShouldBe(HttpStatusCode.Created);
        foreach (var response in new[]
                 {
                     await orders.PostAsync("/v1/elections/invoice:leader", new { value = "a" }),
                     await orders.PutAsync(billingLeader.Lease + "/value", new { value = "b" }),
                     await orders.GetAsync("/v1/elections/billing"), await orders.GetAsync("/v1/elections/billing", ("Accept", "text/event-stream")),
                 })
        {
            response.Status.ShouldBe(HttpStatusCode.Forbidden);
            response.Problem.ShouldBe("forbidden");
        }
        (await admin.GetAsync("/v1/elections/billing"))["value"].ShouldBe("a");
    }

    private static string GetKey(string scope) => Keys.Single(entry => entry.Scope == scope).Key.Key;

    private static Task<TestService> StartAsync() => TestService.StartAsync("Production",
    [
        .. Keys.SelectMany((entry, index) => CreateKeySettings(entry.Scope, entry.Key, entry.Scope, index)),
        .. CreateKeySettings("orders", OrdersKey, "lock", Keys.Length),
        $"Service:ApiKeys:{Keys.Length}:Scopes:1=read", $"Service:ApiKeys:{Keys.Length}:Prefixes:0=order:",
    ]);

    private static string[] CreateKeySettings(string name, NewApiKey key, string scope, int index) =>
        [$"Service:ApiKeys:{index}:Name={name}", $"Service:ApiKeys:{index}:Hash={key.Hash}", $"Service:ApiKeys:{index}:Scopes:0={scope}"];
}
