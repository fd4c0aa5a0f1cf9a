using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a <c>TransactionScope</c> on PostgreSQL, whose driver resets the session each time that a connection of the scope closes.</summary>
[Tier.System]
public sealed class ReopenedConnectionTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Scope_still_rolls_back_after_the_token_was_recorded_for_an_unfenced_read()
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddTestLocking()
            .AddDbContext<ShopDb>(Database.Configure)
            .AddDbContext<ReportDb>(Database.Configure)
            .AddFence<ShopDb>();
        Scope = CreateScope(services);

        await RunLockedAsync(async () =>
        {
            using var incomplete = NewTransactionScope();
            await Scope.GetRequiredService<ReportDb>().Products.CountAsync();
            await BuyAsync(Db);
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Idle_limit_remains_if_the_driver_does_not_reset_the_session()
    {
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};No Reset On Close=true" });

        await RunLockedAsync(async () =>
        {
            using var scope = NewTransactionScope();
            await BuyAsync(Db);

            (await Database.ReadIdleSecondsAsync(Db)).ShouldBe(120);
        });
    }
}
