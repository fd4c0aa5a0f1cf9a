namespace RedisLocking.Recipes.Tests.Operations;

/// <summary>Tests the order in which docs/faq.md removes the library.</summary>
public sealed class RemovalTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Dropping_the_tables_fails_only_the_instances_that_still_have_the_fence()
    {
        var previous = await StartAsync(app => app.MapPost("/credit", [Locked("account:1")] (ShopDb db) => db.CreditAsync(1)));
        UsesLibrary = false;
        var deployed = await StartAsync(app => app.MapPost("/credit", (ShopDb db) => db.CreditAsync(1)));
        await previous.PostAsync("/credit").ShouldReturnAsync(200);
        await deployed.PostAsync("/credit").ShouldReturnAsync(200);

        await QueryAsync(db => db.Database.ExecuteSqlRawAsync("DROP TABLE lock_fence; DROP TABLE idempotent_answers"));

        await previous.PostAsync("/credit").ShouldReturnAsync(500);
        await deployed.PostAsync("/credit").ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(30);
    }
}
