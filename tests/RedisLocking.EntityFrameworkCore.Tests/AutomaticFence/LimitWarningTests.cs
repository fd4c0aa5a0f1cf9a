using System.Transactions;
using Npgsql;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests which situations log a warning about a limit of the fence, and the remedies that the warnings include.</summary>
[Tier.System]
public sealed class LimitWarningTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Missing_permission_on_the_fence_table_is_logged_with_its_remedy()
    {
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE ROLE reader{Id}; GRANT SELECT ON products TO reader{Id}");
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};Options=-c role=reader{Id}" });

        // Send two requests, to verify that the warning is logged only once.
        for (var request = 0; request < 2; request++)
        {
            var failure = await Should.ThrowAsync<PostgresException>(() => RunLockedAsync(() => Db.Products.CountAsync()));
            failure.SqlState.ShouldBe(PostgresErrorCodes.InsufficientPrivilege);
        }

        ShouldLogRemedyOnce("needs write permission");
    }

    [Fact]
    public async Task Lock_name_that_the_database_cannot_encode_is_logged_with_its_remedy()
    {
        var win1252Database = await Databases.NewAsync(Provider.PostgreSql);
        var name = new NpgsqlConnectionStringBuilder(win1252Database.ConnectionString).Database;
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE DATABASE {name} ENCODING 'WIN1252' LOCALE 'C' TEMPLATE template0");
        await DisposeAfterTest(win1252Database.NewShop()).Database.EnsureCreatedAsync();
        Start(database: win1252Database);

        // WIN1252 has no Cyrillic letters, so the lock name can't be stored in the fence table.
        await Should.ThrowAsync<PostgresException>(() => RunLockedAsync(() => Db.Products.CountAsync(), new Rename("Иван")));

        ShouldLogRemedyOnce("|hash");
    }

    [Fact]
    public async Task Timeout_while_waiting_for_a_previous_holder_is_logged_with_its_remedy()
    {
        Start();
        Db.Database.SetCommandTimeout(1);

        // The previous holder leaves its transaction open, so the fence row remains locked.
        var previousHolder = DisposeAfterTest(Database.NewFencedShop());
        await previousHolder.Database.BeginTransactionAsync();
        await previousHolder.GuardAsync(new FakeLease(new LockName($"product:{Id}"), Ttl: LeaseOptions.MaxTtl));

        await Should.ThrowAsync<Exception>(() => RunLockedAsync(() => Db.Products.CountAsync()));

        ShouldLogRemedyOnce("set an idle limit");
    }

    [Fact]
    public async Task Serialization_failure_caused_by_a_newer_holder_is_logged_with_its_remedy()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.RepeatableRead);
            await Db.Products.CountAsync();
            await BuyElsewhereAsync(NewerLease);
            (await Should.ThrowAsync<PostgresException>(() => transaction.CommitAsync())).SqlState.ShouldBe(PostgresErrorCodes.SerializationFailure);
        });

        ShouldLogRemedyOnce("REPEATABLE READ");
    }

    [Fact]
    public async Task Error_in_application_SQL_logs_no_fence_warning()
    {
        Start();

        await Should.ThrowAsync<PostgresException>(() => RunLockedAsync(() => Db.Database.ExecuteSqlAsync($"UPDATE products SET stock = stock / 0")));

        Log.Count("fence").ShouldBe(0);
    }

    [Fact]
    public async Task Conflict_between_two_serializable_transactions_logs_no_fence_warning()
    {
        Start();
        var other = DisposeAfterTest(Database.NewShop());

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.Serializable);
            await other.Database.BeginTransactionAsync(IsolationLevel.Serializable);

            // Each transaction counts the rows and then inserts one, so they can't both commit.
            foreach (var db in new[] { Db, other })
                db.Add(new Product { Id = NewId(), Stock = await db.Products.CountAsync() });
            await Db.SaveChangesAsync();
            await other.SaveChangesAsync();
            await other.Database.CommitTransactionAsync();
            (await Should.ThrowAsync<PostgresException>(() => transaction.CommitAsync())).SqlState.ShouldBe(PostgresErrorCodes.SerializationFailure);
        });

        Log.CountEvent(LogEventIds.StatementFailed).ShouldBe(0);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(IsolationLevel.RepeatableRead)]
    public async Task Reads_by_two_contexts_under_a_read_lock_log_a_warning(IsolationLevel? level)
    {
        Start();

        await RunLockedAsync(() => Task.WhenAll(ReadAsync(Db), ReadAsync(NewContext())), new Inspect(Id));

        Log.CountEvent(LogEventIds.SecondRead).ShouldBe(1);

        async Task ReadAsync(ShopDb db)
        {
            await using var transaction = level is { } isolation ? await db.Database.BeginTransactionAsync(isolation) : null;
            await db.Products.CountAsync();
        }
    }

    [Theory]
    [InlineData(1, null, 0)]
    [InlineData(2, null, 1)]
    [InlineData(2, IsolationLevel.ReadCommitted, 1)]
    [InlineData(2, IsolationLevel.RepeatableRead, 0)]
    public async Task Reads_under_a_read_lock_log_a_warning_only_if_they_can_see_different_data(int reads, IsolationLevel? level, int expectedWarnings)
    {
        Start();

        // Send two requests, to verify that the warning is logged at most once.
        for (var request = 0; request < 2; request++)
            await RunLockedAsync(ReadAsync, new Inspect(Id));

        Log.CountEvent(LogEventIds.SecondRead).ShouldBe(expectedWarnings);

        async Task ReadAsync()
        {
            await using var transaction = level is { } isolation ? await Db.Database.BeginTransactionAsync(isolation) : null;
            for (var read = 0; read < reads; read++)
                await Db.Products.CountAsync();
        }
    }

    [Fact]
    public async Task Reads_under_a_permit_or_in_a_serializable_scope_log_no_warning()
    {
        Start();

        await RunLockedAsync(ReadTwiceAsync, new Mail(Id));
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            await RunLockedAsync(ReadTwiceAsync, new Inspect(Id));

        Log.CountEvent(LogEventIds.SecondRead).ShouldBe(0);

        async Task ReadTwiceAsync()
        {
            var firstCount = await Db.Products.CountAsync();
            var secondCount = await Db.Products.CountAsync();
            firstCount.ShouldBe(secondCount);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_outside_of_a_transaction_is_rejected_only_if_its_rollback_would_remove_the_token(bool beginsBeforeLock)
    {
        Start();
        await using var outer = beginsBeforeLock ? await Db.Database.BeginTransactionAsync() : null;

        var failure = await Record.ExceptionAsync(() => RunLockedAsync(async () =>
        {
            await using var inner = beginsBeforeLock ? null : await Db.Database.BeginTransactionAsync();
            await Db.Products.CountAsync();
            await BuyInBulkAsync(NewContext());
        }));

        (failure?.GetType()).ShouldBe(beginsBeforeLock ? typeof(LockLostException) : null);
        await StockShouldBeAsync(beginsBeforeLock ? 100 : 99);
    }

    private void ShouldLogRemedyOnce(string remedy)
    {
        Log.CountEvent(LogEventIds.StatementFailed).ShouldBe(1);
        Log.Count(remedy).ShouldBe(1);
    }

    [Locked("name:{Name}")]
    private sealed record Rename(string Name);
}
