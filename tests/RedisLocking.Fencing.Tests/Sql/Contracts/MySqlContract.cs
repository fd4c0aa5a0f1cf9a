using System.Data;
using Dapper;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests the situations in which MySQL would run the statements successfully without guarding anything.</summary>
public abstract class MySqlContract(Driver driver)
{
    private static readonly TestLease Lease = new("order:42", 1);

    [Theory]
    [InlineData("MODIFY {0} varbinary(900), ENGINE = MyISAM")]
    [InlineData("ENGINE = MEMORY")]
    [InlineData("DROP PRIMARY KEY")]
    [InlineData("DROP PRIMARY KEY, ADD PRIMARY KEY ({0}, token)")]
    [InlineData("MODIFY {0} varchar(700)")]
    [InlineData("MODIFY {0} varbinary(255)")]
    public async Task Table_that_cannot_lock_the_correct_row_is_rejected(string change)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.ExecuteAsync($"ALTER TABLE lock_fence MODIFY lease_id varbinary(100), {change.Replace("{0}", "resource", StringComparison.Ordinal)}");
        await database.ExecuteAsync(
            "ALTER TABLE idempotent_answers MODIFY request varbinary(9), MODIFY answer varbinary(9), "
            + change.Replace("{0}", "name", StringComparison.Ordinal));

        (await database.WriteAsync(Lease).ShouldThrowAsync<InvalidOperationException>()).Message.ShouldContain("InnoDB");
        (await database.ResponseStore.FindAsync("key").AsTask().ShouldThrowAsync<InvalidOperationException>()).Message.ShouldContain("InnoDB");
    }

    [Fact]
    public async Task Guard_throws_in_a_transaction_that_the_database_has_committed_implicitly()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await using var writer = await database.BeginAsync();
        await writer.Connection.ExecuteAsync("CREATE TABLE commits_implicitly (id int)", transaction: writer.Transaction);

        (await database.Fence.GuardAsync(writer.Transaction, Lease).ShouldThrowAsync<ArgumentException>()).Message.ShouldContain("has already completed");

        await writer.ContinueAfterFailureAsync(Lease);
        (await database.ReadFencesAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Responses_are_stored_and_removed_with_autocommit_turned_off()
    {
        await using var database = await TestDatabase.CreateAsync(driver);

        // The setting remains on the pooled connection, which the store then uses.
        await database.ExecuteAsync("SET autocommit = 0");

        await database.ResponseStore.BeginAsync("ended", new(1), new byte[1], -TimeSpan.FromDays(1));
        await database.ResponseStore.BeginAsync("lasts", new(1), new byte[1], TimeSpan.FromDays(1));
        (await database.ResponseStore.RemoveOldRowsAsync()).ShouldBe(1);

        // Verify that autocommit is still off, and that another connection sees the result.
        await using var pooled = await database.OpenAsync();
        (await pooled.ExecuteScalarAsync<int>("SELECT @@autocommit")).ShouldBe(0);
        (await database.CountAsync("idempotent_answers")).ShouldBe(1);
    }

    [Fact]
    public async Task Connection_with_another_character_set_finds_the_same_fence_row()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.GuardAsync(new TestLease("größe:😀", 2));
        await using var source = driver.Factory.CreateDataSource($"{database.ConnectionString};CharSet=latin1;Pooling=false");
        await using var connection = await source.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.Serializable);

        await database.Fence.GuardAsync(transaction, new TestLease("größe:😀", 1)).ShouldThrowAsync<LockLostException>();
    }
}
