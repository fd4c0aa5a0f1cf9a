using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Tests.Dashboard;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests <c>GET /v1/waits</c>.</summary>
[Tier.Redis]
public sealed class WaitsTests(RedisServerFixture redis)
{
    private static readonly string[] Keys =
    [
        .. DashboardService.CreateKeySettings(0, "orders", "orders", "read"), "Service:ApiKeys:0:Prefixes:0=order:",
        .. DashboardService.CreateKeySettings(1, "all", "all", "admin"),
        .. DashboardService.CreateKeySettings(2, "values", "values", "store"),
    ];

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Active_wait_is_listed_with_its_locks_and_their_holder(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PostAsync("/v1/locks/order:42", new { owner = "job-7", ttl = "5m" });
        await using (new WaitingCaller(service.Services.GetRequiredService<ILockProvider>(), "customer:7", "order:42"))
        {
            await WaitUntilListedAsync(service.Http, 1);

            var wait = (await service.Http.GetAsync("/v1/waits?prefix=order:")).Json.GetProperty("waits")[0];

            wait.GetProperty("name").GetString().ShouldBe("order:42");
            wait.GetProperty("holds")[0].GetString().ShouldBe("customer:7");
            wait.GetProperty("owner").GetString().ShouldBe("checkout");
            wait.GetProperty("processId").GetInt32().ShouldBe(Environment.ProcessId);
            wait.GetProperty("waited").GetDouble().ShouldBeInRange(0.5, 300);
            wait.GetProperty("holders")[0].GetProperty("owner").GetString().ShouldBe("job-7");
            (await service.Http.GetAsync("/v1/waits?prefix=customer:"))["waits"].ShouldBe("[]");
        }

        await WaitUntilListedAsync(service.Http, 0);
    }

    [Fact]
    public async Task Wait_list_hides_names_outside_the_prefix_of_the_key()
    {
        await using var service = await TestService.StartAsync("Production", Keys);
        using var admin = service.Http.WithApiKey("all");
        using var orders = service.Http.WithApiKey("orders");
        await admin.PostAsync("/v1/locks/order:1", new { ttl = "5m" });
        await admin.PostAsync("/v1/locks/user:1", new { ttl = "5m" });
        var locks = service.Services.GetRequiredService<ILockProvider>();
        await using var visible = new WaitingCaller(locks, "order:2", "order:1");
        await using var partlyVisible = new WaitingCaller(locks, "user:2", "order:1");
        await using var hidden = new WaitingCaller(locks, "order:3", "user:1");
        await WaitUntilListedAsync(admin, 3);

        var listing = await orders.GetAsync("/v1/waits");

        listing.Json.GetProperty("waits").EnumerateArray().Select(wait => wait.GetProperty("holds").ToString())
            .ShouldBe(["[\"order:2\"]", "[]"], ignoreOrder: true);
        listing.Text.ShouldNotContain("user:");
        (await orders.GetAsync("/v1/waits?prefix=user:"))["waits"].ShouldBe("[]");
    }

    [Fact]
    public async Task Wait_list_requires_the_read_scope()
    {
        await using var service = await TestService.StartAsync("Production", Keys);
        using var values = service.Http.WithApiKey("values");

        (await service.Http.GetAsync("/v1/waits")).Status.ShouldBe(HttpStatusCode.Unauthorized);
        (await values.GetAsync("/v1/waits")).Status.ShouldBe(HttpStatusCode.Forbidden);
    }

    [Fact]
    [Tier.System]
    public async Task Wait_list_returns_503_during_an_outage()
    {
        await using var server = await RedisServer.StartAsync();
        await using var service = await TestService.StartAsync(server, TestService.ShortDeadline);
        await server.KillAsync();

        (await service.Http.GetAsync("/v1/waits")).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    private static Task WaitUntilListedAsync(ServiceClient http, int count) =>
        Eventually.BecomesTrueAsync(
            async () => (await http.GetAsync("/v1/waits")).Json.GetProperty("waits").GetArrayLength() == count, $"{count} waits are listed");
}
