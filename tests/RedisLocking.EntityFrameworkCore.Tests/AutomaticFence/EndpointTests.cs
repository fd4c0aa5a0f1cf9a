using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that an endpoint with only <c>[Locked]</c> is fenced, and that its status code doesn't affect its writes.</summary>
[Tier.Unit]
public sealed class EndpointTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Locked_endpoint_keeps_a_write_that_precedes_an_error_response()
    {
        var status = await PostAsync(async db =>
        {
            await BuyAsync(db);
            return Results.Unauthorized();
        });

        status.ShouldBe(HttpStatusCode.Unauthorized);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Locked_endpoint_returns_503_if_a_newer_holder_has_written()
    {
        var status = await PostAsync(async db =>
        {
            var product = await db.Products.SingleAsync(row => row.Id == Id);
            await BuyElsewhereAsync(NewerLease);
            product.Stock -= 10;
            await db.SaveChangesAsync();
            return Results.Ok();
        });

        status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Locked_endpoint_returns_409_if_an_entity_from_its_middleware_is_outdated()
    {
        Product product = null!;

        var status = await PostAsync(
            async db =>
            {
                product.Stock -= 10;
                await db.SaveChangesAsync();
                return Results.Ok();
            },
            async (context, next) =>
            {
                product = await context.RequestServices.GetRequiredService<ShopDb>().Products.SingleAsync(row => row.Id == Id);
                await BuyAsync(DisposeAfterTest(Database.NewShop()));
                await next(context);
            });

        status.ShouldBe(HttpStatusCode.Conflict);
        await StockShouldBeAsync(99);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unsaved_changes_hold_the_lock_during_middleware_but_not_after_the_response(bool saves)
    {
        ILockProvider locks = null!;
        var isFreeAtResponseStart = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);

        var status = await PostAsync(
            async db =>
            {
                var product = await db.Products.SingleAsync(row => row.Id == Id);
                var isInStock = product.Stock > 0;
                product.Stock--;
                return isInStock ? Results.NoContent() : Results.Conflict();
            },
            async (context, next) =>
            {
                locks = context.RequestServices.GetRequiredService<ILockProvider>();
                await next(context);
                context.Response.OnStarting(async () => isFreeAtResponseStart.SetResult(await IsFreeAsync(locks)));
                (await IsFreeAsync(locks)).ShouldBeFalse();
                if (saves)
                    await context.RequestServices.GetRequiredService<ShopDb>().SaveChangesAsync();
            });

        var wasFreeAtResponseStart = await isFreeAtResponseStart.Task;
        status.ShouldBe(HttpStatusCode.NoContent);
        wasFreeAtResponseStart.ShouldBeTrue();
        await StockShouldBeAsync(saves ? 99 : 100);
    }

    private async Task<HttpStatusCode> PostAsync(Func<ShopDb, Task<IResult>> handler, Func<HttpContext, RequestDelegate, Task>? middleware = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddProblemDetails().AddDbContext<ShopDb>(Database.Configure);
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>();
        var app = DisposeAfterTest(builder.Build());
        app.UseExceptionHandler();
        app.Use(middleware ?? ((context, next) => next(context)));
        app.MapPost("/buy/{id}", [Locked("product:{id}")] (ShopDb db) => handler(db));
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new(app.Urls.Single()) };
        using var response = await http.PostAsync($"/buy/{Id}", content: null);
        return response.StatusCode;
    }
}
