using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.Pools;

[Tier.System]
public sealed class ResponseStorePoolTests(Databases databases) : PooledShopTest(databases)
{
    [Theory]
    [InlineData("closes", Pool.Driver)]
    [InlineData("closes", Pool.PgBouncer)]
    [InlineData("fenced", Pool.Driver)]
    [InlineData("fenced", Pool.PgBouncer)]
    public async Task Burst_of_idempotent_requests_is_stored_and_replayed_without_a_warning(string route, Pool pool)
    {
        using var client = await StartAsync(pool);

        // The retry would violate the primary key if it ran the handler again.
        var count = await SendBurstAsync(async id =>
        {
            await PostAsync(client, route, id);
            await PostAsync(client, route, id);
        });

        count.ShouldBe(BurstSize);
        Log.CountEvent(LogEventIds.ConnectionHeldDuringResponseStore).ShouldBe(0);
    }

    [Theory]
    [InlineData("leaves-open")]
    [InlineData("tenant")]
    public async Task First_request_that_holds_its_connection_logs_the_only_warning(string route)
    {
        using var client = await StartAsync(Pool.Driver);

        await PostAsync(client, route, NewId());
        Log.CountEvent(LogEventIds.ConnectionHeldDuringResponseStore).ShouldBe(1);

        await PostAsync(client, route, NewId());
        Log.CountEvent(LogEventIds.ConnectionHeldDuringResponseStore).ShouldBe(1);
    }

    private static async Task PostAsync(HttpClient client, string route, int id)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/{route}/{id}") { Headers = { { "Idempotency-Key", $"insert-product-{id}" } } };
        using var response = await client.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    private static async Task InsertAsync(int id, ShopDb db)
    {
        db.Add(new Product { Id = id });
        await db.SaveChangesAsync();
    }

    private async Task<HttpClient> StartAsync(Pool pool)
    {
        var database = await ConnectThroughAsync(pool);
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddDbContext<ShopDb>(database.Configure);
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>(options => options.StoreAnswers = true);

        var app = DisposeAfterTest(builder.Build());
        app.Use(async (context, next) =>
        {
            if (context.Request.Path.StartsWithSegments("/tenant"))
                await context.RequestServices.GetRequiredService<ShopDb>().Database.OpenConnectionAsync();
            await next(context);
        });
        app.MapPost("/tenant/{id}", [Idempotent] (int id, ShopDb db) => InsertAsync(id, db));
        app.MapPost("/fenced/{id}", [Idempotent, Fenced<ShopDb>] (int id, ShopDb db) => InsertAsync(id, db));
        app.MapPost("/leaves-open/{id}", [Idempotent] (int id, ShopDb db) => db.Database.OpenConnectionAsync());
        app.MapPost("/closes/{id}", [Idempotent] async (int id, ShopDb db) =>
        {
            await db.Database.OpenConnectionAsync();
            await InsertAsync(id, db);
            await db.Database.CloseConnectionAsync();
        });
        await app.StartAsync();
        return app.GetTestClient();
    }
}
