using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a read through a context without a fence, before which the fencing token can't be recorded.</summary>
[Tier.System]
public sealed class UnfencedReaderFailureTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Read_fails_until_the_previous_holder_has_committed()
    {
        StartWithFencedSettings("Options=-c lock_timeout=10");
        await using var previous = Database.NewShop();
        await using var transaction = await previous.Database.BeginTransactionAsync();
        var name = $"product:{Id}";
        await previous.Database.ExecuteSqlAsync($"INSERT INTO lock_fence (resource, token, lease_id, guarded_at) VALUES ({name}, 1, 'previous', now())");
        await previous.Products.Where(product => product.Id == Id).ExecuteUpdateAsync(set => set.SetProperty(product => product.Stock, 99));

        await RunLockedAsync(async () =>
        {
            var firstFailure = await Record.ExceptionAsync(ReadStockAsync);
            var retryFailure = await Record.ExceptionAsync(ReadStockAsync);
            await transaction.CommitAsync();

            Outcome.GetCauses(firstFailure).ShouldContain(cause => Drivers.IsLockTimeout(cause));
            Outcome.GetCauses(retryFailure).ShouldContain(cause => Drivers.IsLockTimeout(cause));
            (await ReadStockAsync()).ShouldBe(99);
        });
    }

    [Fact]
    public async Task Read_succeeds_if_the_fenced_context_cannot_log_in_from_a_new_scope()
    {
        StartWithFencedSettings("Username=unknown_tenant");

        await RunLockedAsync(async () => (await ReadStockAsync()).ShouldBe(100));
    }

    private Task<int> ReadStockAsync() =>
        Scope.GetRequiredService<ReportDb>().Products.Where(product => product.Id == Id).Select(product => product.Stock).SingleAsync();

    private void StartWithFencedSettings(string settings)
    {
        var fencedDatabase = Database with { ConnectionString = $"{Database.ConnectionString};{settings}" };
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddTestLocking()
            .AddDbContext<ShopDb>(fencedDatabase.Configure)
            .AddDbContext<ReportDb>(Database.Configure)
            .AddFence<ShopDb>();
        Scope = CreateScope(services);
    }
}
