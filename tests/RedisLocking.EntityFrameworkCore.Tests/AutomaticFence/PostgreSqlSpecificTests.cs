using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests PostgreSQL behavior that the fence must not change, and the situations in which a recorded token can be missing.</summary>
[Tier.System]
public sealed class PostgreSqlSpecificTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Fenced_command_keeps_the_default_isolation_level_of_the_server()
    {
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};Options=-c default_transaction_isolation=serializable" });

        await RunLockedAsync(async () =>
        {
            var isolationLevel = await Db.Database.SqlQuery<string>($"SELECT current_setting('transaction_isolation') AS \"Value\"").SingleAsync();
            isolationLevel.ShouldBe("serializable");
        });
    }

    [Theory]
    [InlineData("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT 1")]
    [InlineData("LOCK TABLE products; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")]
    public async Task No_fence_query_precedes_a_statement_that_must_be_first_in_its_transaction(string sql)
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await Db.Database.ExecuteSqlRawAsync(sql);
            await BuyAsync(Db);
            await transaction.CommitAsync();
        });

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Statement_that_must_be_first_is_still_checked_in_a_TransactionScope()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await BuyElsewhereAsync(NewerLease);
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await Should.ThrowAsync<LockLostException>(() => Db.Database.ExecuteSqlRawAsync("LOCK TABLE products; UPDATE products SET stock = 0"));
        });
    }

    [Fact]
    public async Task Procedure_can_commit_and_is_checked_beforehand()
    {
        await TestDatabase.ExecuteScalarAsync(
            Db, "CREATE OR REPLACE PROCEDURE sell(int) LANGUAGE plpgsql AS 'BEGIN UPDATE products SET stock = stock - 1 WHERE id = $1; COMMIT; END'");
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Database.ExecuteSqlAsync($"CALL sell({Id})");
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => Db.Database.ExecuteSqlAsync($"CALL sell({Id})"));
        });

        await StockShouldBeAsync(98);
        Log.CountEvent(LogEventIds.UnguardedSql).ShouldBe(1);
    }

    [Fact]
    public async Task Raw_write_under_a_lock_sets_its_output_parameter()
    {
        var output = new NpgsqlParameter("stock", DbType.Int32) { Direction = ParameterDirection.Output };
        var update = $"UPDATE products SET stock = stock - 1 WHERE id = {Id} RETURNING stock";
        Start();

        await RunLockedAsync(() => Db.Database.ExecuteSqlRawAsync(update, output));

        output.Value.ShouldBe(99);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Streamed_update_is_committed_while_its_rows_are_read()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            var sold = Db.Products.FromSql($"UPDATE products SET stock = stock - 1 WHERE id = {Id} RETURNING *").AsNoTracking();
            // The second context would wait for the row if the streamed update were still uncommitted.
            await foreach (var product in sold.AsAsyncEnumerable())
                await BuyInBulkAsync(NewContext());
        });

        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Wait_for_the_fence_row_uses_the_command_timeout_of_the_context(bool isFenced)
    {
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};Command Timeout=0" });
        Db.Database.SetCommandTimeout(1);

        // The previous holder leaves its transaction open, so the fence row remains locked.
        var previousHolder = DisposeAfterTest(Database.NewFencedShop());
        await previousHolder.Database.BeginTransactionAsync();
        await previousHolder.GuardAsync(new FakeLease(new LockName($"product:{Id}"), Ttl: LeaseOptions.MaxTtl));

        var failure = await Record.ExceptionAsync(() => RunLockedAsync(() => BuyAsync(Db), isFenced ? new FencedSell(Id) : null).WithTestTimeout());

        failure.ShouldNotBeNull().ToString().ShouldContain(nameof(NpgsqlException));
    }

    [Fact]
    public async Task Second_context_is_rejected_if_the_transaction_that_recorded_the_token_was_terminated()
    {
        Start();
        await Db.Database.BeginTransactionAsync();

        await RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await Database.BreakConnectionAsync(Db);
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => BuyInBulkAsync(NewContext()));
        });

        await StockShouldBeAsync(99);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rejection_after_a_terminated_transaction_does_not_need_a_committed_newer_token(bool usesSqlFence)
    {
        Start();
        await Db.Database.BeginTransactionAsync();
        var fence = new SqlFence(dialect: SqlFenceDialect.PostgreSql);
        var newerHolder = DisposeAfterTest(Database.NewShop());
        var second = DisposeAfterTest(Database.NewShop());

        await RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await Database.BreakConnectionAsync(Db);
            var newerTransaction = await newerHolder.Database.BeginTransactionAsync();
            await fence.GuardAsync(newerTransaction.GetDbTransaction(), NewerLease);
            var secondTransaction = await second.Database.BeginTransactionAsync();

            var rejection = await Should.ThrowAsync<LockLostException>(async () =>
            {
                if (usesSqlFence)
                    await fence.GuardAsync(secondTransaction.GetDbTransaction(), HeldLease);
                else
                    await BuyInBulkAsync(NewContext());
            });
            rejection.Message.ShouldContain("the database terminated the connection");
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Second_context_does_not_rely_on_a_fence_row_locked_in_another_schema()
    {
        Start();
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE SCHEMA other{Id}; CREATE TABLE other{Id}.lock_fence (LIKE lock_fence INCLUDING ALL)");
        await Db.Database.BeginTransactionAsync();
        await TestDatabase.ExecuteScalarAsync(Db, $"SET LOCAL search_path TO other{Id}, public");

        await RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await NewContext().Products.CountAsync();

            // The second context has recorded the token in the default schema, so the previous holder is rejected there.
            var previousLease = new FakeLease(HeldLease.Name, HeldLease.FencingToken.Value - 1);
            await Should.ThrowAsync<LockLostException>(() => BuyElsewhereAsync(previousLease));
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Token_that_the_driver_has_rolled_back_is_checked_again_at_the_commit()
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync();
        var driverTransaction = transaction.GetDbTransaction();
        await driverTransaction.SaveAsync("before");
        FakeLease newerLease = null!;
        await RunLockedAsync(() =>
        {
            newerLease = NewerLease;
            return Task.CompletedTask;
        });

        // Roll back the recorded token through the driver, so that EF Core doesn't detect it.
        await driverTransaction.RollbackAsync("before");
        await RunLockedAsync(() => Db.Database.ExecuteSqlAsync($"SET LOCAL lock_timeout = 0"));

        await BuyElsewhereAsync(newerLease);

        await Should.ThrowAsync<LockLostException>(() => transaction.CommitAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Token_is_recorded_in_the_tenant_that_an_interceptor_selects(bool selectsPerTransaction)
    {
        var tenant = new TenantInterceptor($"tenant{Id}", selectsPerTransaction);
        var inTenant = Database with { ConnectionString = $"{Database.ConnectionString};Search Path={tenant.Schema}" };
        await TestDatabase.ExecuteScalarAsync(DisposeAfterTest(inTenant.NewShop()), $"CREATE SCHEMA {tenant.Schema}; {Db.Database.GenerateCreateScript()}");
        Start();
        var options = new DbContextOptionsBuilder<ShopDb>(Scope.GetRequiredService<DbContextOptions<ShopDb>>());
        var db = DisposeAfterTest(new ShopDb(options.AddInterceptors(tenant).Options));

        await RunLockedAsync(async () =>
        {
            await db.Products.CountAsync();
            tenant.IsChosen = true;
            await using var transaction = await db.Database.BeginTransactionAsync();
            (await db.Products.CountAsync()).ShouldBe(0);
            await transaction.CommitAsync();

            var token = await TestDatabase.ExecuteScalarAsync(DisposeAfterTest(inTenant.NewShop()), "SELECT token FROM lock_fence");
            token.ShouldBe(HeldLease.FencingToken.Value);
        });

        Log.CountEvent(LogEventIds.ReadWithoutToken).ShouldBe(0);
    }

    private sealed class TenantInterceptor(string schema, bool selectsPerTransaction) : IDbConnectionInterceptor, IDbTransactionInterceptor
    {
        public string Schema => schema;

        public bool IsChosen { get; set; }

        public Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default) =>
            selectsPerTransaction ? Task.CompletedTask : SetSearchPathAsync(connection, "SESSION");

        public async ValueTask<DbTransaction> TransactionStartedAsync(
            DbConnection connection, TransactionEndEventData eventData, DbTransaction result, CancellationToken cancellationToken = default)
        {
            if (selectsPerTransaction)
                await SetSearchPathAsync(connection, "LOCAL");
            return result;
        }

        private async Task SetSearchPathAsync(DbConnection connection, string extent)
        {
            await using var command = connection.CreateCommand();
            command.CommandText = $"SET {extent} search_path TO {(IsChosen ? schema : "public")}";
            await command.ExecuteNonQueryAsync();
        }
    }
}
