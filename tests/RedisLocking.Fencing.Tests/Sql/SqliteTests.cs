using System.Data.Common;
using System.Transactions;
using Microsoft.Data.Sqlite;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests behavior that is specific to SQLite.</summary>
[Tier.Unit]
public sealed class SqliteTests
{
    private static readonly TestLease Older = new("order:42", 1), Newer = new("order:42", 2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deferred_transaction_passes_neither_an_open_one_nor_a_commit_that_it_has_not_seen(bool isCommitted)
    {
        await using var database = await TestDatabase.CreateAsync(new SqliteDriver());
        var connection = (SqliteConnection)await database.OpenAsync();
        connection.DefaultTimeout = 1;
        await using var newer = new Writer(connection, connection.BeginTransaction(deferred: true));
        (await newer.CountAsync()).ShouldBe(0);
        await using var older = await database.BeginAsync();
        await using var limit = await database.Fence.GuardAsync(older.Transaction, Older, TimeSpan.FromMilliseconds(100));
        if (isCommitted)
            await older.CommitAsync();

        (await database.Fence.GuardAsync(newer.Transaction, Newer).ShouldThrowAsync<DbException>()).Message.ShouldContain("database is locked");

        await newer.GoOnRegardlessAsync(Newer);
    }

    [Fact]
    public async Task A_scope_is_refused_because_the_driver_cannot_join_it()
    {
        await using var database = await TestDatabase.CreateAsync(new SqliteDriver());
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await using var connection = await database.OpenAsync();

        (await Should.ThrowAsync<InvalidOperationException>(() => database.Fence.GuardAsync(connection, Older)))
            .Message.ShouldContain("Begin a transaction on the connection");
    }
}
