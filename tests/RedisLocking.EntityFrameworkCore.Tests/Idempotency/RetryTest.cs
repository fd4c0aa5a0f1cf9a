using Microsoft.AspNetCore.Http;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>The base class for tests of the retry of a failed request.</summary>
public abstract class RetryTest(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    protected const int Ok = 200;
    protected const int Gone = 410;
    protected const int Unavailable = 503;

    protected static async Task<int> ReadAndReturnAsync(ShopDb db, int status)
    {
        (await db.Products.AnyAsync()).ShouldBeTrue();
        return status;
    }

    private protected async Task<RetryApp> StartAsync(bool storesResponses = false, bool hasInnerMiddleware = false) =>
        DisposeAfterTest(await RetryApp.StartAsync(Database.Configure, storesResponses, hasInnerMiddleware));

    protected async Task<int> ReadStockAsync()
    {
        await using var db = Database.NewShop();
        return await db.Products.Where(product => product.Id == Id).Select(product => product.Stock).SingleAsync();
    }

    protected async Task<int> BuyAndSucceedAsync(HttpContext context, ShopDb db)
    {
        await BuyAsync(db);
        return Ok;
    }

    /// <summary>Calls <see cref="SendAndRetryAsync"/> with a request that throws after its work.</summary>
    private protected Task<(int? Status, int ByFirst, int ByRetry)> RunAndThrowAsync(RetryApp app, string route, Func<ShopDb, Task> work, RetryApp? next = null)
    {
        return SendAndRetryAsync(app, route, FailAsync, next);

        async Task<int> FailAsync(HttpContext context, ShopDb db)
        {
            await work(db);
            throw new IOException("The mail server is unavailable.");
        }
    }

    /// <summary>Sends a request, and retries it with a purchase, optionally on another application.</summary>
    /// <returns>The status code of the retry, and the number of purchases that each request has committed.</returns>
    private protected async Task<(int? Status, int ByFirst, int ByRetry)> SendAndRetryAsync(
        RetryApp app, string route, RequestWork first, RetryApp? next = null)
    {
        var key = Guid.NewGuid();
        var initialStock = await ReadStockAsync();
        await app.SendAsync(route, Id, key, first);
        var stockAfterFirst = await ReadStockAsync();

        var status = await (next ?? app).SendAsync(route, Id, key, BuyAndSucceedAsync);
        return (status, initialStock - stockAfterFirst, stockAfterFirst - await ReadStockAsync());
    }
}
