using System.Net;
using RedisLocking.EntityFrameworkCore.Tests.Applications;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Tests fenced requests end to end, over HTTP and through the adapters.</summary>
public abstract class ApplicationContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    [Fact]
    public async Task Concurrent_purchases_lose_no_update_on_any_route()
    {
        using var http = await StartAsync();

        foreach (var route in new[] { "messages", "nested", "endpoints", "controller" })
        {
            // Reset the stock for each route.
            await using var db = Database.NewShop();
            await db.Products.Where(product => product.Id == Id).ExecuteUpdateAsync(set => set.SetProperty(product => product.Stock, 100));

            var results = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PostAsync(http, $"/{route}/{Id}", Guid.NewGuid())));

            results.ShouldAllBe(result => result.Status == HttpStatusCode.OK, route);
            results.Distinct().Count().ShouldBe(20, route);
            await StockShouldBeAsync(80);
        }
    }

    [Fact]
    public async Task Controller_response_keeps_its_JSON_settings_when_another_instance_replays_it()
    {
        using var first = await StartAsync();
        using var second = await StartAsync();
        var key = Guid.NewGuid();

        foreach (var http in new[] { first, second })
            (await PostAsync(http, $"/controller/{Id}", key)).ShouldBe((HttpStatusCode.OK, """{"tier":"Gold","stock":99}"""));

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Fenced_endpoint_that_returns_an_error_status_commits_nothing()
    {
        using var http = await StartAsync();

        (await PostAsync(http, $"/endpoints/{Id}?status=400", Guid.NewGuid())).Status.ShouldBe(HttpStatusCode.BadRequest);

        await StockShouldBeAsync(100);
    }

    private async Task<HttpClient> StartAsync()
    {
        var app = await Shop.StartAsync(Database with { Retries = true });
        DisposeAfterTest(app);
        return new HttpClient { BaseAddress = new(app.Urls.Single()) };
    }

    private static async Task<(HttpStatusCode Status, string Body)> PostAsync(HttpClient http, string path, Guid key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { { "Idempotency-Key", key.ToString() } } };
        using var response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}

[Tier.System]
public sealed class PostgreSqlApplicationTests(Databases databases) : ApplicationContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorApplicationTests(Databases databases) : ApplicationContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataApplicationTests(Databases databases) : ApplicationContract(databases, Provider.MySqlData);

[Tier.Unit]
public sealed class SqliteApplicationTests(Databases databases) : ApplicationContract(databases, Provider.Sqlite);
