using System.Data;
using Npgsql;

namespace RedisLocking.EntityFrameworkCore.Tests.Advice;

/// <summary>Tests the advice of the request warnings that SQLite can't trigger.</summary>
[Tier.System]
public sealed class PostgreSqlWarningAdviceTests(Databases databases) : RequestAdviceTest(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Unguarded_procedure_call_is_resolved_by_a_transaction()
    {
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE PROCEDURE buy() LANGUAGE sql AS 'UPDATE products SET stock = stock - 1 WHERE id = {Id}'");
        await ShouldWarnAsync(LogEventIds.UnguardedSql, () => RunLockedAsync(CallAsync));

        await ShouldWorkAsync(99, () => RunLockedAsync(() => InTransactionAsync(CallAsync)));

        Task CallAsync() => Db.Database.ExecuteSqlRawAsync("CALL buy()");
    }

    [Fact]
    public async Task Read_without_a_recorded_token_is_resolved_by_reading_through_the_context_that_writes()
    {
        await ShouldWarnAsync(LogEventIds.ReadWithoutToken, () => RunLockedAsync(async () =>
        {
            await NewContextWith("Options=-c default_transaction_read_only=on").Products.CountAsync();
            await BuyInBulkAsync(Db);
        }));

        await ShouldWorkAsync(99, SellAsync);
    }

    [Fact]
    public async Task Denied_fence_statement_is_resolved_by_granting_write_permission()
    {
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE ROLE seller{Id}; GRANT SELECT, UPDATE ON products TO seller{Id}");
        await ShouldWarnAsync(LogEventIds.StatementFailed, () => Should.ThrowAsync<PostgresException>(SellInRoleAsync));

        await TestDatabase.ExecuteScalarAsync(Db, $"GRANT SELECT, INSERT, UPDATE ON lock_fence TO seller{Id}");

        await ShouldWorkAsync(99, SellInRoleAsync);

        Task SellInRoleAsync() => RunLockedAsync(() => BuyAsync(NewContextWith($"Options=-c role=seller{Id}")));
    }

    [Fact]
    public async Task Lock_name_that_the_database_cannot_encode_is_resolved_by_hashing_it()
    {
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE DATABASE latin{Id} ENCODING 'WIN1252' LOCALE 'C' TEMPLATE template0");
        await NewContextWith($"Database=latin{Id}").Database.EnsureCreatedAsync();
        await ShouldWarnAsync(LogEventIds.StatementFailed, () => Should.ThrowAsync<PostgresException>(() => ReadAsync(new Rename("Иван"))));

        await ShouldWorkAsync(100, () => ReadAsync(new HashedRename("Иван")));

        Task ReadAsync(object message) => RunLockedAsync(() => NewContextWith($"Database=latin{Id}").Products.CountAsync(), message);
    }

    [Fact]
    public async Task Timeout_behind_a_paused_holder_is_resolved_by_IdleLimit()
    {
        await ShouldWarnAsync(LogEventIds.StatementFailed, async () =>
        {
            await using var pausedHolder = await PauseHolderInTransactionAsync(idleLimit: null);
            Db.Database.SetCommandTimeout(1);
            await Should.ThrowAsync<Exception>(SellAsync);
        });

        await ShouldWorkAsync(99, async () =>
        {
            await using var pausedHolder = await PauseHolderInTransactionAsync(TimeSpan.FromSeconds(1));
            await SellAsync();
        });

        async Task<ShopDb> PauseHolderInTransactionAsync(TimeSpan? idleLimit)
        {
            var db = new ShopDb(Database.Options<ShopDb>().UseFencing(idleLimit).Options);
            await db.Database.BeginTransactionAsync();
            await db.GuardAsync(new FakeLease(new LockName($"product:{Id}"), Ttl: LeaseOptions.MaxTtl));
            return db;
        }
    }

    [Fact]
    public async Task Second_read_under_a_read_lock_is_resolved_by_one_repeatable_read_transaction()
    {
        await ShouldWarnAsync(LogEventIds.SecondRead, () => RunLockedAsync(ReadTwiceAsync, new Inspect(Id)));

        await ShouldWorkAsync(100, () => RunLockedAsync(() => InTransactionAsync(ReadTwiceAsync, IsolationLevel.RepeatableRead), new Inspect(Id)));

        async Task ReadTwiceAsync() => (await Db.Products.CountAsync()).ShouldBe(await Db.Products.CountAsync());
    }

    [Fact]
    public async Task Snapshot_before_the_lock_is_resolved_by_ReadCommitted_or_by_beginning_the_transaction_under_the_lock()
    {
        await ShouldWarnAsync(LogEventIds.SnapshotBeforeLock, () => InTransactionAsync(SellAsync, IsolationLevel.RepeatableRead));

        await ShouldWorkAsync(99, () => InTransactionAsync(SellAsync, IsolationLevel.ReadCommitted));
        await ShouldWorkAsync(99, () => RunLockedAsync(() => InTransactionAsync(() => BuyAsync(Db), IsolationLevel.RepeatableRead)));
    }

    private Task SellAsync() => RunLockedAsync(() => BuyAsync(Db));

    private ShopDb NewContextWith(string connectionSetting)
    {
        var db = NewContext();
        db.Database.SetConnectionString($"{Database.ConnectionString};{connectionSetting}");
        return db;
    }

    [Locked("name:{Name}")]
    private sealed record Rename(string Name);

    [Locked("name:{Name|hash}")]
    private sealed record HashedRename(string Name);
}
