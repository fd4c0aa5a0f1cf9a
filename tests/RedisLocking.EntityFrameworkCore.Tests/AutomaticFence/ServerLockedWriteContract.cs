using System.Data.Common;
using System.Transactions;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the cases that need concurrent writers or a <see cref="TransactionScope"/>.</summary>
public abstract class ServerLockedWriteContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task Commit_is_rejected_if_a_newer_holder_has_read_since_the_writes()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            await RecordTokenElsewhereAsync(NewerLease);

            // A second attempt to commit is rejected like the first.
            await Should.ThrowAsync<LockLostException>(() => transaction.CommitAsync());
            await Should.ThrowAsync<LockLostException>(() => transaction.CommitAsync());
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Second_context_commits_while_the_transaction_of_the_first_is_open()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Database.BeginTransactionAsync(System.Data.IsolationLevel.RepeatableRead);
            await Db.Database.ExecuteSqlAsync($"INSERT INTO products (id, stock) VALUES ({OtherProductId}, 1)");
            await BuyAsync(NewContext());
            await StockShouldBeAsync(99);
        });

        await Db.Database.CommitTransactionAsync();
        (await Db.Products.AnyAsync(product => product.Id == OtherProductId)).ShouldBeTrue();
    }

    [Fact]
    public async Task TransactionScope_holds_a_lock_acquired_inside_it()
    {
        Start();
        using (var scope = NewTransactionScope())
        {
            await RunLockedAsync(() => BuyAsync(Db));
            (await IsFreeAsync()).ShouldBeFalse();
            scope.Complete();
        }

        (await IsFreeAsync()).ShouldBeTrue();
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task TransactionScope_under_the_lock_keeps_the_recorded_token_and_is_rejected_after_a_newer_holder()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            using (NewTransactionScope())
                await Db.Products.CountAsync();
            var previousLease = new FakeLease(HeldLease.Name, HeldLease.FencingToken.Value - 1);
            await Should.ThrowAsync<LockLostException>(() => RecordTokenElsewhereAsync(previousLease));
            await RecordTokenElsewhereAsync(NewerLease);

            using (NewTransactionScope())
                await Should.ThrowAsync<LockLostException>(() => BuyAsync(Db));
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Loop_over_a_buffered_raw_query_can_save()
    {
        Start(database: Database with { Retries = true });

        await RunLockedAsync(async () =>
        {
            await foreach (var product in Db.Products.FromSql($"SELECT * FROM products WHERE id = {Id}").AsAsyncEnumerable())
            {
                product.Stock--;
                Db.Add(new Product { Id = OtherProductId });
                await Db.SaveChangesAsync();
            }
        });

        await StockShouldBeAsync(99);
    }

    protected Task RecordTokenElsewhereAsync(ILockLease lease) => Database.CommitElsewhereAsync(lease);
}

[Tier.System]
public sealed class PostgreSqlServerLockedWriteTests(Databases databases) : ServerLockedWriteContract(databases, Provider.PostgreSql)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Function_that_writes_inside_a_query_is_fenced(bool retries)
    {
        await TestDatabase.ExecuteScalarAsync(
            Db, "CREATE OR REPLACE FUNCTION buy(int) RETURNS int LANGUAGE sql AS 'UPDATE products SET stock = stock - 1 WHERE id = $1 RETURNING 1'");
        Start(database: Database with { Retries = retries });

        await RunLockedAsync(async () =>
        {
            await BuyInQueryAsync();
            await StockShouldBeAsync(99);
            await RecordTokenElsewhereAsync(NewerLease);
            (await Should.ThrowAsync<Exception>(BuyInQueryAsync)).GetBaseException().ShouldBeOfType<LockLostException>();
        });

        await StockShouldBeAsync(99);

        Task BuyInQueryAsync() => Db.Database.SqlQuery<int>($"SELECT buy({Id}) AS \"Value\"").SingleAsync();
    }

    [Fact]
    public async Task Read_only_context_still_works_under_a_lock()
    {
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};Options=-c default_transaction_read_only=on" });

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            (await Db.Products.FindAsync(Id))!.Stock.ShouldBe(100);
            await transaction.CommitAsync();
            (await Db.Database.SqlQuery<int>($"SELECT 1 AS \"Value\"").SingleAsync()).ShouldBe(1);
            await Db.Database.ExecuteSqlRawAsync("SELECT 1");
        });

        // The context also works in a transaction that began before the lock was acquired.
        await using var outerTransaction = await Db.Database.BeginTransactionAsync();
        await RunLockedAsync(() => Db.Products.CountAsync());
        await outerTransaction.CommitAsync();
    }

    [Fact]
    public async Task Commit_throws_if_the_transaction_became_read_only_after_a_write()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            await Db.Database.ExecuteSqlRawAsync("SET TRANSACTION READ ONLY");

            var exception = await Should.ThrowAsync<DbException>(() => transaction.CommitAsync());
            exception.Message.ShouldContain("read-only transaction");
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Write_in_a_transaction_that_bypasses_EF_Core_succeeds_and_is_logged()
    {
        Start();
        await Db.Database.OpenConnectionAsync();
        await using var transaction = await Db.Database.GetDbConnection().BeginTransactionAsync();

        await RunLockedAsync(() => BuyInBulkAsync(Db));
        await transaction.RollbackAsync();

        await StockShouldBeAsync(100);
        Log.Count("controls a transaction").ShouldBe(1);
    }
}

[Tier.System]
public sealed class MySqlConnectorServerLockedWriteTests(Databases databases) : ServerLockedWriteContract(databases, Provider.MySqlConnector)
{
    [Fact]
    public async Task Write_after_an_implicit_commit_is_still_fenced()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();

            // MySQL commits the open transaction implicitly before a DDL statement.
            await Db.Database.ExecuteSqlRawAsync("CREATE TABLE IF NOT EXISTS scratch (id int)");
            await RecordTokenElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(async () =>
            {
                await BuyInBulkAsync(Db);
                await transaction.CommitAsync();
            });
        });

        await StockShouldBeAsync(100);
    }
}
