using System.Data.Common;
using System.Transactions;
using Microsoft.Data.Sqlite;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests behavior that is specific to SQLite.</summary>
[Tier.Unit]
public sealed class SqliteTests
{
    private static readonly TestLease Older = new("order:42", 1);
    private static readonly TestLease Newer = new("order:42", 2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deferred_transaction_fails_behind_an_open_transaction_or_an_unseen_commit(bool isCommitted)
    {
        await using var database = await TestDatabase.CreateAsync(new SqliteDriver());
        var connection = (SqliteConnection)await database.OpenAsync();
        connection.DefaultTimeout = 1;
        await using var newer = new Writer(connection, connection.BeginTransaction(deferred: true));

        // The first read starts the deferred transaction, before the older holder writes.
        (await newer.CountAsync()).ShouldBe(0);
        await using var older = await database.BeginAsync();
        await using var limit = await database.Fence.GuardAsync(older.Transaction, Older, TimeSpan.FromMilliseconds(100));
        if (isCommitted)
            await older.CommitAsync();

        (await database.Fence.GuardAsync(newer.Transaction, Newer).ShouldThrowAsync<DbException>()).Message.ShouldContain("database is locked");

        await newer.ContinueAfterFailureAsync(Newer);
    }

    [Fact]
    public async Task TransactionScope_is_rejected_because_the_SQLite_driver_cannot_enlist()
    {
        await using var database = await TestDatabase.CreateAsync(new SqliteDriver());
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await using var connection = await database.OpenAsync();

        (await Should.ThrowAsync<InvalidOperationException>(() => database.Fence.GuardAsync(connection, Older)))
            .Message.ShouldContain("Begin a transaction on the connection");
    }
}
