namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests the advice in docs/web/lock-names.md to list the old and the new template for one release.</summary>
public sealed class TemplateChangeTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Theory]
    [InlineData("/old/ABC")]
    [InlineData("/new/ABC")]
    public async Task Endpoint_with_both_templates_excludes_the_previous_and_the_next_release(string path)
    {
        var (other, first, save) = await PauseRequestAsync(app => app.PostAsync(path), Map);

        await other.PostAsync("/both/ABC").ShouldReturnAsync(409);
        await save.ResumeAsync();
        await first.ShouldReturnAsync(200);

        // For this value, both templates produce the same name.
        await other.PostAsync("/both/abc").ShouldReturnAsync(200);
    }

    private static void Map(WebApplication app)
    {
        var handler = (string code, ShopDb db) => db.CreditAsync(1);
        app.MapPost("/old/{code}", handler).RequireLock("coupon:{code}");
        app.MapPost("/both/{code}", handler).RequireLock("coupon:{code}", "coupon:{code|lower}");
        app.MapPost("/new/{code}", handler).RequireLock("coupon:{code|lower}");
    }
}
