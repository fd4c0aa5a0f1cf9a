namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>Verifies that T-SQL procedures and blocks behave the same under a lock, and are rejected after a newer holder.</summary>
[Trait("Category", "Databases")]
[Tier.System]
public sealed class TransactSqlTests(Databases databases) : SqlServerShopTest(databases)
{
    // Inside another transaction, this rollback would also end the outer one, and the call would fail with error 266.
    internal const string Procedure =
        """
        CREATE OR ALTER PROCEDURE buy @id int, @count int AS
        BEGIN
          BEGIN TRANSACTION;
          UPDATE products SET stock = stock - @count WHERE id = @id;
          IF (SELECT stock FROM products WHERE id = @id) < 0 ROLLBACK; ELSE COMMIT;
        END
        """;

    /// <summary>Gets blocks that decrement the stock only if they run in a transaction.</summary>
    public static TheoryData<string> Blocks =>
    [
        "BEGIN TRY IF @@TRANCOUNT > 0 UPDATE products SET stock = stock - 1 WHERE id = @p0; END TRY BEGIN CATCH THROW; END CATCH",
        "IF @@TRANCOUNT > 0 BEGIN UPDATE products SET stock = stock - 1 WHERE id = @p0; END",
    ];

    // The stock is 100, so the procedure rolls back a purchase of 101 and commits a purchase of 1.
    [Theory]
    [InlineData(101, 100)]
    [InlineData(1, 99)]
    public async Task Procedure_can_end_its_own_transaction(int count, int expectedStock)
    {
        await TestDatabase.ExecuteScalarAsync(Db, Procedure);
        Start();

        await RunLockedAsync(async () =>
        {
            await CallAsync(count);
            await StockShouldBeAsync(expectedStock);
            await RecordNewerTokenAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => CallAsync(1));
        });

        await StockShouldBeAsync(expectedStock);
    }

    [Theory]
    [MemberData(nameof(Blocks))]
    public async Task Block_gets_a_hidden_transaction_and_logs_no_warning(string block)
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Database.ExecuteSqlRawAsync(block, Id);
            await StockShouldBeAsync(99);
            await RecordNewerTokenAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => Db.Database.ExecuteSqlRawAsync(block, Id));
        });

        await StockShouldBeAsync(99);
        UnguardedSqlWarnings.ShouldBe(0);
    }

    private Task<int> CallAsync(int count) => Db.Database.ExecuteSqlAsync($"EXEC buy {Id}, {count}");
}
