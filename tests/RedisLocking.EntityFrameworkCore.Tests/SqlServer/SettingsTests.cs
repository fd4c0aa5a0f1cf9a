using System.Data;
using Microsoft.Data.SqlClient;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>Verifies the documented effects of database, connection and session settings.</summary>
[Trait("Category", "Databases")]
[Tier.System]
public sealed class SettingsTests(Databases databases) : SqlServerShopTest(databases)
{
    internal const string ReadIsolationLevel = "SELECT transaction_isolation_level FROM sys.dm_exec_sessions WHERE session_id = @@SPID";

    private const short Serializable = 4;

    [Fact]
    public async Task Reader_waits_for_a_fenced_handler_only_without_READ_COMMITTED_SNAPSHOT()
    {
        var reader = await OpenWithoutWaitingAsync();

        await RunAsync(async _ =>
        {
            await BuyAsync(Db);
            if (SqlServerSettings.HasReadCommittedSnapshot)
                (await ReadStockAsync()).ShouldBe(100);
            else
                Drivers.IsLockTimeout(await Should.ThrowAsync<SqlException>(ReadStockAsync)).ShouldBeTrue();
        });

        await StockShouldBeAsync(99);

        Task<object?> ReadStockAsync() => TestDatabase.ExecuteScalarAsync(reader, $"SELECT stock FROM products WHERE id = {Id}");
    }

    [Fact]
    public async Task Fenced_handler_can_commit_after_a_failed_save_of_two_rows_only_without_MARS()
    {
        var failure = await Record.ExceptionAsync(() => RunAsync(async _ =>
        {
            await BuyInBulkAsync(Db);
            Db.AddRange(new Product { Id = OtherProductId }, new Product { Id = Id });
            await Should.ThrowAsync<DbUpdateException>(() => Db.SaveChangesAsync());
        }));

        (failure is InvalidOperationException).ShouldBe(ProvidedSqlServer.HasMultipleActiveResultSets);
        await StockShouldBeAsync(ProvidedSqlServer.HasMultipleActiveResultSets ? 100 : 99);
    }

    [Fact]
    public async Task Guard_at_SERIALIZABLE_blocks_only_its_lock_and_leaves_the_isolation_level_unchanged()
    {
        var other = await OpenWithoutWaitingAsync();
        await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.Serializable);
        await using var otherTransaction = await other.Database.BeginTransactionAsync();

        await Db.GuardAsync(Lease);

        (await TestDatabase.ExecuteScalarAsync(Db, ReadIsolationLevel)).ShouldBe(Serializable);

        // This name sorts directly after the first one, so a key-range lock would block it.
        await other.GuardAsync(new FakeLease($"{Lease.Name}0"));
        Drivers.IsLockTimeout(await Should.ThrowAsync<SqlException>(() => other.GuardAsync(Lease.Next))).ShouldBeTrue();
    }

    [Fact]
    public async Task Token_is_committed_in_a_session_with_IMPLICIT_TRANSACTIONS()
    {
        Start();
        await Db.Database.OpenConnectionAsync();
        await Db.Database.ExecuteSqlRawAsync("SET IMPLICIT_TRANSACTIONS ON");

        await RunLockedAsync(() => Db.Database.ExecuteSqlRawAsync("SELECT 1"));

        var other = await OpenWithoutWaitingAsync();
        (await TestDatabase.ExecuteScalarAsync(other, $"SELECT token FROM lock_fence WHERE resource = 'product:{Id}'")).ShouldNotBeNull();
    }

    private async Task<ShopDb> OpenWithoutWaitingAsync()
    {
        var db = DisposeAfterTest(Database.NewFencedShop());
        await db.Database.OpenConnectionAsync();
        await TestDatabase.ExecuteScalarAsync(db, Drivers.GetNoWaitSql(Provider.SqlServer));
        return db;
    }
}
