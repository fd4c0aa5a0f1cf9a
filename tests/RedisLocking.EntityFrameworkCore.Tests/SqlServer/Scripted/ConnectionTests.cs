using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.Data.SqlClient;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>Tests connections that the application opens, and their state after a rejection.</summary>
[Tier.System]
public sealed class ConnectionTests : ScriptedTest
{
    // SqlClient can hold a process-wide monitor during OpenAsync, so a statement that waits there would block other connections.
    [Fact]
    public async Task Opening_a_SqlConnection_directly_sends_nothing_and_logs_a_warning()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Database.GetDbConnection().OpenAsync();
            Endpoint.Requests.ShouldBeEmpty();
            await SaveAsync();
        });

        Endpoint.Steps.ShouldBe("record begin check write commit");
        Log.CountEvent(LogEventIds.ConnectionOpenedBeforeToken).ShouldBe(1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task RecordTokenOnAcquire_or_opening_through_EF_Core_protects_a_direct_read(bool recordsOnAcquire)
    {
        Start(options => options.RecordTokenOnAcquire = recordsOnAcquire);

        await RunLockedAsync(async () =>
        {
            if (!recordsOnAcquire)
                await Db.Database.OpenConnectionAsync();
            await ExecuteAsDapperAsync(Db.Database.GetDbConnection(), "SELECT stock FROM products");
        });

        Endpoint.Steps.ShouldBe("record read");
        Log.CountEvent(LogEventIds.ConnectionOpenedBeforeToken).ShouldBe(0);
    }

    [Theory]
    [InlineData("hidden")]
    [InlineData("EF Core")]
    [InlineData("application")]
    [InlineData("[Fenced]")]
    public async Task Open_connection_is_usable_after_its_rejected_transaction_is_disposed(string transactionKind)
    {
        Start();
        await Db.Database.OpenConnectionAsync();
        if (transactionKind == "EF Core")
            Db.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        if (transactionKind == "[Fenced]")
            SimulateNewerHolder();

        await Should.ThrowAsync<LockLostException>(() => transactionKind switch
        {
            "[Fenced]" => RunFencedAsync(SaveAsync),
            "application" => RunLockedAsync(SaveInTransactionAsync),
            _ => RunLockedAsync(SaveAfterNewerHolderAsync),
        });
        await ReadAsync();

        Endpoint.Steps.ShouldEndWith("rollback read");
        Endpoint.Steps.ShouldNotContain("commit");

        async Task SaveInTransactionAsync()
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await SaveAfterNewerHolderAsync();
            await transaction.CommitAsync();
        }
    }

    [Fact]
    public async Task Rejected_transaction_accepts_no_write_even_after_a_joined_context_has_left_it()
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync();
        var driverTransaction = transaction.GetDbTransaction();
        await using var second = await Scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync();
        second.Database.SetDbConnection(Db.Database.GetDbConnection());
        SimulateNewerHolder();

        await using (await second.Database.UseTransactionAsync(driverTransaction))
            await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(SaveAsync));

        await Should.ThrowAsync<InvalidOperationException>(() => WriteAsDapperAsync(Db.Database.GetDbConnection(), driverTransaction));
        Endpoint.Steps.ShouldNotContain("write");
    }

    [Fact]
    public async Task Pooled_connection_is_reused_without_a_transaction_after_a_rejection()
    {
        Start(settings: "Max Pool Size=1");

        await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(SaveAfterNewerHolderAsync));
        await ReadAsync();

        Endpoint.Steps.ShouldNotContain("write");
        Endpoint.Steps.ShouldEndWith("rollback read");
        Endpoint.Requests.Last().ResetsSession.ShouldBeTrue();
        Endpoint.ConnectionCount.ShouldBe(1);
    }

    // Without an idle pooled connection, OpenAsync completes asynchronously.
    [Theory]
    [InlineData("Pooling=true")]
    [InlineData("Pooling=false")]
    public async Task Connection_that_is_reopened_in_a_fenced_handler_accepts_no_write(string settings)
    {
        Start(settings: settings);

        await Should.ThrowAsync<LockUnavailableException>(() => RunFencedAsync(async () =>
        {
            await Db.Database.GetDbConnection().CloseAsync();
            await Should.ThrowAsync<InvalidOperationException>(() => WriteAsDapperAsync(Db.Database.GetDbConnection()));
        }));
        await ReadAsync();

        Endpoint.Steps.ShouldNotContain("write");
    }

    [Theory]
    [InlineData("Pooling=true")]
    [InlineData("Pooling=false")]
    public async Task Connection_that_is_reopened_in_a_rejected_scope_accepts_no_write(string settings)
    {
        await using var connection = new SqlConnection($"{Endpoint.ConnectionString};Enlist=false;{settings}");
        await connection.OpenAsync();
        SimulateNewerHolder();

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await Should.ThrowAsync<LockLostException>(() => new SqlFence(dialect: SqlFenceDialect.SqlServer).GuardAsync(connection, FakeLease.New()));
            await Should.ThrowAsync<TransactionAbortedException>(() => WriteAsDapperAsync(connection));
            await Should.ThrowAsync<TransactionAbortedException>(() => WriteAsDapperAsync(connection));
        }

        Endpoint.Steps.ShouldNotContain("write");
        await WriteAsDapperAsync(connection);
        Endpoint.Steps.ShouldEndWith("write");
    }

    private static Task WriteAsDapperAsync(DbConnection connection, DbTransaction? transaction = null) =>
        ExecuteAsDapperAsync(connection, "UPDATE products SET stock = 0", transaction).WithTestTimeout();

    private static async Task ExecuteAsDapperAsync(DbConnection connection, string sql, DbTransaction? transaction = null)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.Transaction = transaction;
        var wasClosed = connection.State == ConnectionState.Closed;
        try
        {
            if (wasClosed)
                await connection.OpenAsync();
            await command.ExecuteNonQueryAsync();
        }
        finally
        {
            if (wasClosed)
                await connection.CloseAsync();
        }
    }

    private async Task SaveAfterNewerHolderAsync()
    {
        await ReadAsync();
        SimulateNewerHolder();
        await SaveAsync();
    }
}
