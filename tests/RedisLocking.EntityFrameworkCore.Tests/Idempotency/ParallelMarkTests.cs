using System.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests idempotent requests that have multiple transactions at the same time, which must not wait for each other's marks.</summary>
public abstract class ParallelMarkTests(Databases databases, Provider provider) : RetryTest(databases, provider)
{
    private readonly Guid _key = Guid.NewGuid();

    [Fact]
    public async Task Transaction_that_is_repeated_after_an_audit_row_is_not_repeated_after_a_loss_of_the_store()
    {
        var app = await StartAsync();

        var status = await app.SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await using (await db.Database.BeginTransactionAsync())
            {
                await BuyInBulkAsync(db);
                await InsertInNewContextAsync(app);
            }

            return await BuyAndSucceedAsync(context, db);
        });

        status.ShouldBe(Ok);
        (await (await StartAsync()).SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Gone);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Snapshot_transaction_can_write_after_an_inner_scope_has_committed()
    {
        var app = await StartAsync();

        var status = await app.SendAsync("unlocked", Id, _key, async (_, db) =>
        {
            var options = new TransactionOptions { IsolationLevel = IsolationLevel.RepeatableRead };
            using var outer = new TransactionScope(TransactionScopeOption.Required, options, TransactionScopeAsyncFlowOption.Enabled);
            await db.Products.CountAsync();
            using (var inner = new TransactionScope(TransactionScopeOption.RequiresNew, options, TransactionScopeAsyncFlowOption.Enabled))
            {
                await InsertInNewContextAsync(app);
                inner.Complete();
            }

            await BuyInBulkAsync(db);
            outer.Complete();
            return Ok;
        });

        status.ShouldBe(Ok);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Parallel_import_stores_each_row_once_despite_a_retry_after_a_loss_of_the_store()
    {
        const int RowCount = 40;
        await using var db = Database.NewShop();
        var countBefore = await db.Products.CountAsync();

        (await ImportAsync(await StartAsync())).ShouldBe(Ok);
        (await db.Products.CountAsync()).ShouldBe(countBefore + RowCount);

        (await ImportAsync(await StartAsync())).ShouldBe(Gone);
        (await db.Products.CountAsync()).ShouldBe(countBefore + RowCount);

        Task<int?> ImportAsync(RetryApp app) => app.SendAsync("unlocked", Id, _key, async (_, _) =>
        {
            await Task.WhenAll(Enumerable.Range(0, RowCount).Select(_ => InsertInNewContextAsync(app)));
            return Ok;
        });
    }

    private static async Task InsertInNewContextAsync(RetryApp app)
    {
        await using var scope = app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ShopDb>().Add(new Product { Id = NewId() }).Context.SaveChangesAsync();
    }
}

[Tier.System]
public sealed class PostgreSqlParallelMarkTests(Databases databases) : ParallelMarkTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorParallelMarkTests(Databases databases) : ParallelMarkTests(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataParallelMarkTests(Databases databases) : ParallelMarkTests(databases, Provider.MySqlData);
