namespace RedisLocking.Recipes.Tests.Leases;

/// <summary>Tests the code of docs/locks/locks.md that locks each element of a list.</summary>
public sealed class ProductListTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Order_with_a_repeated_product_locks_each_product_once()
    {
        var (other, first, save) = await PauseRequestAsync(app => OrderAsync(app, 1, 2, 1), app => app.MapPost("/orders", HandleAsync));

        (await Locks.Mutex("product:1").TryAcquireAsync()).ShouldBeNull();
        (await Locks.Mutex("product:2").TryAcquireAsync()).ShouldBeNull();

        await save.ResumeAsync();
        await first.ShouldReturnAsync(200);
        await OrderAsync(other, 1, 1).ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(20);
    }

    private static Task<Response> OrderAsync(WebApplication app, params int[] productIds) => app.PostAsync("/orders", JsonContent.Create(productIds));

    private static async Task HandleAsync(int[] productIds, ILockProvider locks, ShopDb db)
    {
        var names = productIds.Select(id => LockName.Format($"product:{id}")).Distinct().ToArray();
        await using var lease = await locks.AllOf(names).AcquireAsync(TimeSpan.FromSeconds(5));

        await lease.RunWithFenceAsync(() => db.CreditAsync(1));
    }
}
