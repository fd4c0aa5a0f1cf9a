using System.ComponentModel.DataAnnotations;
using System.Net;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Http.Resilience;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests the HTTP client that docs/web/idempotency.md shows.</summary>
public sealed class ClientRetryTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private static readonly NewOrder Order = new(AccountId: 1);

    private int _requests;

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 20)]
    public async Task Retry_after_a_lost_response_repeats_the_work_only_without_the_library(bool usesLibrary, int balance)
    {
        UsesLibrary = usesLibrary;
        var app = await StartShopAsync(async (context, next) =>
        {
            context.Response.Body = Stream.Null;
            await next(context);
            context.Abort();
        });

        (await SendAsync(app, Order)).ShouldBe(200);
        (await GetBalanceAsync()).ShouldBe(balance);

        // An identical order has a new key, so it isn't a retry.
        (await SendAsync(app, Order)).ShouldBe(200);
        (await GetBalanceAsync()).ShouldBe(balance + 10);
    }

    [Fact]
    public async Task Client_retries_a_lock_conflict_and_a_failed_handler()
    {
        var app = await StartShopAsync(async (context, next) =>
        {
            await using var otherHolder = await Locks.Mutex("account:1").AcquireAsync(TimeSpan.Zero);
            await next(context);
        });
        Writes.FailNext();

        (await SendAsync(app, Order)).ShouldBe(200);

        _requests.ShouldBeGreaterThanOrEqualTo(3);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task Client_does_not_retry_a_conflict_that_the_application_reports()
    {
        var app = await StartShopAsync((context, _) => Results.Conflict().ExecuteAsync(context));

        (await SendAsync(app, Order)).ShouldBe(409);
    }

    [Fact]
    public async Task Request_that_is_corrected_after_validation_needs_a_new_key()
    {
        var app = await StartShopAsync((context, next) => next(context));
        await app.PostAsync("/orders", JsonContent.Create(new NewOrder(-1)), ("Idempotency-Key", "a")).ShouldReturnAsync(400);

        await app.PostAsync("/orders", JsonContent.Create(Order), ("Idempotency-Key", "a")).ShouldReturnAsync(422);
        await app.PostAsync("/orders", JsonContent.Create(Order), ("Idempotency-Key", "b")).ShouldReturnAsync(200);
    }

    private static async Task<int> SendAsync(WebApplication app, NewOrder order)
    {
        var shopAddress = new Uri(app.Urls.Single());
        var services = new ServiceCollection();
        #region idempotency-client
        services.AddHttpClient("shop", http => http.BaseAddress = shopAddress).AddStandardResilienceHandler(options =>
            options.Retry.ShouldHandle = attempt =>
            {
                var isBusy = attempt.Outcome.Result is { StatusCode: HttpStatusCode.Conflict, Headers.RetryAfter: not null };
                return ValueTask.FromResult(isBusy || HttpClientResiliencePredicates.IsTransient(attempt.Outcome));
            });
        #endregion

        await using var provider = services.BuildServiceProvider();
        var clientFactory = provider.GetRequiredService<IHttpClientFactory>();
        #region idempotency-client-send
        var key = Guid.NewGuid().ToString();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/orders") { Content = JsonContent.Create(order) };
        request.Headers.Add("Idempotency-Key", key);
        using var response = await clientFactory.CreateClient("shop").SendAsync(request);   // Each attempt sends the same key.
        #endregion
        return (int)response.StatusCode;
    }

    private Task<WebApplication> StartShopAsync(Func<HttpContext, RequestDelegate, Task> onFirstRequest) => StartAsync(
        app =>
        {
            app.UseWhen(_ => Interlocked.Increment(ref _requests) == 1, branch => branch.Use(onFirstRequest));
            app.MapControllers();
        },
        builder => builder.Services.AddControllers().AddApplicationPart(typeof(OrdersController).Assembly));
}

public sealed record NewOrder([Range(1, 2)] int AccountId);

[ApiController]
public sealed class OrdersController(ShopDb db) : ControllerBase
{
    [HttpPost("/orders"), Idempotent, Locked("account:{body:accountId}")]
    public Task CreateAsync(NewOrder order) => db.CreditAsync(order.AccountId);
}
