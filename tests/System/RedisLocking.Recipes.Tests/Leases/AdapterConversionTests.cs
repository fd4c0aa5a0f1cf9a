using Medallion.Threading;
using Medallion.Threading.Redis;
using StackExchange.Redis;

namespace RedisLocking.Recipes.Tests.Leases;

/// <summary>Tests the handler that docs/switching.md converts from an adapter, next to code that isn't converted yet.</summary>
public sealed class AdapterConversionTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Theory]
    [InlineData("42", 409)]
    [InlineData("user@example.com", 409)]
    [InlineData("provider|123", 200)]
    [InlineData("tenant:2030/001", 200)]
    public async Task Converted_handler_waits_for_the_adapter_even_if_a_template_would_escape_the_ID(string id, int templateStatus)
    {
        var previous = await StartAsync(configure: builder => builder.Services.AddDistributedLockProviders());
        var converted = await StartAsync(Map);
        var query = $"?id={Uri.EscapeDataString(id)}";

        Task<Response> response;
        await using (await previous.Services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync($"user:{id}"))
        {
            await converted.PostAsync($"/template{query}").ShouldReturnAsync(templateStatus);
            response = converted.PostAsync($"/credit{query}");
            await WaitForWaiterAsync($"user:{id}");
        }

        await response.ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Converted_handler_is_fenced_with_and_without_the_old_library(bool usesBothLibraries)
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync(RedisConnectionString);
        var (other, first, save) = await PauseRequestAsync(app => app.PostAsync("/credit?id=a|b"), Map, builder =>
        {
            if (usesBothLibraries)
                builder.Services.TogetherWith(_ => new RedisDistributedSynchronizationProvider(connection.GetDatabase()));
        });
        (await connection.GetDatabase().KeyDeleteAsync("user:a|b")).ShouldBe(usesBothLibraries);
        await RevokeAsync("user:a|b");
        await other.PostAsync("/credit?id=a|b").ShouldReturnAsync(200);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        await first.ShouldReturnAsync(503);
    }

    private static void Map(WebApplication app)
    {
        app.MapPost("/template", [Locked("user:{id}")] (string id) => id);
        app.MapPost("/credit", async (string id, ILockProvider locks, ShopDb db) =>
        {
            #region adapter-fence
            // Before: await using var handle = await provider.AcquireLockAsync($"user:{id}", TimeSpan.FromSeconds(5));
            await using var lease = await locks.Mutex($"user:{id}").AcquireAsync(TimeSpan.FromSeconds(5));
            await lease.RunWithFenceAsync(() => LoadAndSaveAsync(db));
            #endregion
        });
    }

    private static Task LoadAndSaveAsync(ShopDb db) => db.CreditAsync(1);
}
