using Dapper;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Verifies that a transaction whose guard or response was rejected commits nothing, even if its owner swallows the exception and continues.</summary>
public abstract class RejectedTransactionContract(Driver driver)
{
    private static readonly TestLease Stale = new("order:42", 1);

    [Theory]
    [InlineData("stale")]
    [InlineData("known to be lost")]
    [InlineData("no table")]
    [InlineData("rejected twice")]
    [InlineData("response")]
    public async Task Rejected_transaction_commits_no_writes_even_after_a_rollback_to_a_savepoint(string reason)
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await database.ResponseStore.BeginAsync("key", new(2), new byte[1], TimeSpan.FromDays(1));
        await using var writer = await database.BeginAsync();
        await writer.WriteAsync(Stale);
        var isSqlServer = driver.Dialect == SqlFenceDialect.SqlServer;
        await writer.Connection.ExecuteAsync(isSqlServer ? "SAVE TRANSACTION early" : "SAVEPOINT early", transaction: writer.Transaction);

        await (reason switch
        {
            "known to be lost" =>
                database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 9) { IsLost = true }).ShouldThrowAsync<LockLostException>(),
            "no table" => new SqlFence("absent", driver.Dialect).GuardAsync(writer.Transaction, Stale).ShouldThrowAsync<InvalidOperationException>(),
            "response" => database.ResponseStore.KeepAsync(writer.Transaction, new("key", new(1), new byte[1], new byte[1], TimeSpan.FromDays(1)))
                .ShouldThrowAsync<LockLostException>(),
            _ => (Task)database.Fence.GuardAsync(writer.Transaction, Stale).ShouldThrowAsync<LockLostException>(),
        });
        if (reason == "rejected twice")
            (await Record.ExceptionAsync(() => database.Fence.GuardAsync(writer.Transaction, new TestLease("order:42", 9)))).ShouldNotBeNull();

        await writer.ContinueAfterFailureAsync(Stale, isSqlServer ? "ROLLBACK TRANSACTION early" : "ROLLBACK TO SAVEPOINT early");
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(null)]
    [InlineData("SELECT 1")]
    [InlineData("SIGNAL SQLSTATE '45000'")]
    [InlineData("ROLLBACK; BEGIN; SIGNAL SQLSTATE '45000'")]
    public async Task Rejected_transaction_commits_nothing_with_any_custom_Doom_statement(string? doom)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var fence = new SqlFence(dialect: new SqlFenceDialect { Guard = "SELECT token FROM {table} WHERE token < @token", CreateTable = "", Doom = doom });
        await using var writer = await database.BeginAsync();
        await writer.WriteAsync(Stale);

        await fence.GuardAsync(writer.Transaction, Stale).ShouldThrowAsync<LockLostException>();

        await writer.ContinueAfterFailureAsync(Stale);
        (await database.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Rejected_transaction_holds_no_row_lock_and_its_connection_can_be_reused()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        await using var writer = await database.BeginAsync();
        await database.Fence.GuardAsync(writer.Transaction, Stale).ShouldThrowAsync<LockLostException>();
        await database.WriteAsync(new TestLease("order:42", 3));

        if (driver.Dialect == SqlFenceDialect.SqlServer)
        {
            await writer.Connection.CloseAsync();
            await writer.Connection.OpenAsync();
        }
        else
        {
            await writer.RollbackAsync();
        }

        var lease = new TestLease("order:42", 4);
        await using var next = new Writer(writer.Connection, await writer.Connection.BeginTransactionAsync());
        await database.Fence.GuardAsync(next.Transaction, lease);
        await next.WriteAsync(lease);
        await next.CommitAsync();
        (await database.ReadTokensAsync()).ShouldBe([3, 4]);
    }

    [Fact]
    public async Task Connection_of_a_rejected_transaction_is_usable_after_returning_to_the_pool()
    {
        await using var database = await TestDatabase.CreateWithFenceRowAsync(driver);
        var writer = await database.BeginAsync();
        await database.Fence.GuardAsync(writer.Transaction, Stale).ShouldThrowAsync<LockLostException>();
        await writer.Connection.DisposeAsync();

        await using (var connection = await database.OpenAsync())
            await Writer.WriteAsync(connection, Stale);

        (await database.ReadTokensAsync()).ShouldBe([1]);
    }
}
