using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.Applications;

[Tier.Unit]
public sealed class AfterCommitTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Theory]
    [InlineData("fenced", HttpStatusCode.OK, 98)]
    [InlineData("fenced?ownTransaction=inside", HttpStatusCode.OK, 98)]
    [InlineData("fenced?ownTransaction=around", HttpStatusCode.InternalServerError, 100)]
    [InlineData("locked", HttpStatusCode.OK, 98)]
    [InlineData("locked?ownTransaction=inside", HttpStatusCode.InternalServerError, 100)]
    public async Task AfterCommit_callback_sees_the_commit_or_throws_in_an_application_managed_transaction(
        string path, HttpStatusCode expectedStatus, int expectedStock)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddDbContext<ShopDb>(Database.Configure);
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>();
        var app = DisposeAfterTest(builder.Build());
        app.Use((context, next) =>
            InTransactionIfAsync(
                context.Request.Query["ownTransaction"] == "around", context.RequestServices.GetRequiredService<ShopDb>(), () => next(context)));
        app.MapPost("/fenced", BuyTwiceAsync).RequireLock("product").WithMetadata(new FencedAttribute<ShopDb>());
        app.MapPost("/locked", BuyTwiceAsync).RequireLock("product");
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new(app.Urls.Single()) };
        using var response = await http.PostAsync(path, content: null);

        response.StatusCode.ShouldBe(expectedStatus);
        await StockShouldBeAsync(expectedStock);
    }

    private static async Task InTransactionIfAsync(bool usesTransaction, ShopDb db, Func<Task> work)
    {
        if (!usesTransaction)
        {
            await work();
            return;
        }

        await using var transaction = await db.Database.BeginTransactionAsync();
        await work();
        await transaction.CommitAsync();
    }

    private Task BuyTwiceAsync(string? ownTransaction, ShopDb db, IAfterCommit afterCommit) => InTransactionIfAsync(ownTransaction is "inside", db, async () =>
    {
        await BuyAsync(db);
        await afterCommit.RunAsync(async () =>
        {
            await StockShouldBeAsync(99);
            await BuyAsync(db);
        });
    });
}
