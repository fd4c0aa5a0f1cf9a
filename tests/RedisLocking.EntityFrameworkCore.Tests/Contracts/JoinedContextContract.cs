using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Verifies that a second context that joins the fenced transaction either has current entities or fails.</summary>
public abstract class JoinedContextContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private ShopDb Second => field ??= DisposeAfterTest(Scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext());

    [Fact]
    public async Task Joined_context_is_reloaded_when_it_joins_and_at_each_nested_guard()
    {
        var product = await Second.Products.SingleAsync(row => row.Id == Id);
        await BuyElsewhereAsync(FakeLease.New());

        await RunAsync(async transaction =>
        {
            await JoinAsync();
            product.Stock.ShouldBe(99);
            await BuyInBulkAsync(Db);
            await transaction.GuardAsync(FakeLease.New());
            await BuyAsync(Second);
        });

        await StockShouldBeAsync(97);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Context_with_unsaved_changes_cannot_join_if_a_tracked_row_has_changed(bool changesThatRow)
    {
        var product = await Second.Products.SingleAsync(row => row.Id == Id);
        await BuyElsewhereAsync(FakeLease.New());
        if (changesThatRow)
            product.Stock -= 2;
        else
            Second.Add(new Product { Id = -Id });

        await ShouldRejectAsync(() => RunAsync(_ => Should.ThrowAsync<InvalidOperationException>(JoinAsync)), "entities whose rows have changed: Product");
    }

    [Fact]
    public async Task Context_with_unsaved_changes_can_join_if_its_entities_are_current()
    {
        (await Second.Products.SingleAsync(row => row.Id == Id)).Stock--;
        Second.Add(new Product { Id = -Id });

        await RunAsync(async _ =>
        {
            await JoinAsync();
            (await Second.SaveChangesAsync()).ShouldBe(2);
        });

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Disposed_joined_context_does_not_affect_a_nested_guard()
    {
        await RunAsync(async transaction =>
        {
            await JoinAsync();
            await BuyAsync(Second);
            await Second.DisposeAsync();
            await transaction.GuardAsync(FakeLease.New());
        });

        await StockShouldBeAsync(99);
    }

    private async Task JoinAsync()
    {
        Second.Database.SetDbConnection(Db.Database.GetDbConnection());
        await Second.Database.UseTransactionAsync(Db.Database.CurrentTransaction!.GetDbTransaction());
    }
}

[Tier.System]
public sealed class PostgreSqlJoinedContextTests(Databases databases) : JoinedContextContract(databases, Provider.PostgreSql);

[Tier.Unit]
public sealed class SqliteJoinedContextTests(Databases databases) : JoinedContextContract(databases, Provider.Sqlite);
