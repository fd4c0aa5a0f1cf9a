using System.Data;
using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>Represents a transaction that was begun directly on a connection, as opposed to a <c>TransactionScope</c>.</summary>
internal sealed class LocalTransaction : FencedTransaction
{
    private readonly DbTransaction _transaction;

    private LocalTransaction(DbConnection connection, DbTransaction transaction)
        : base(connection, transaction) => _transaction = transaction;

    // Compare the connection too, because Npgsql reuses the transaction object for the next user of the physical connection.
    public override bool IsOpen => FindOpenConnection(_transaction) == Connection;

    public override bool IsSerializable => IsOpen && _transaction.IsolationLevel == IsolationLevel.Serializable;

    /// <summary>
    /// Returns a wrapper for the transaction, or null if it has completed. Drivers would autocommit the statements of a completed transaction.
    /// </summary>
    public static LocalTransaction? Find(DbTransaction transaction) =>
        FindOpenConnection(transaction) is { } connection ? new LocalTransaction(connection, transaction) : null;

    /// <summary>Returns the connection of the transaction, or null if the transaction has completed.</summary>
    public static DbConnection? FindOpenConnection(DbTransaction transaction)
    {
        try
        {
            // Most drivers set Connection to null when the transaction ends. Accessing any other member then would make the owner's rollback throw on
            // SqlClient.
            if (transaction.Connection is not { State: ConnectionState.Open } connection)
                return null;

            // Npgsql retains the connection of a completed transaction, but its IsolationLevel getter throws. The property is read only to detect that.
            _ = transaction.IsolationLevel;
            return connection;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Rolls back, unless the driver knows that the database has already done so.</summary>
    public Task RollbackAsync() => Find(_transaction) is null ? Task.CompletedTask : _transaction.RollbackAsync(CancellationToken.None);

    /// <summary>Runs statements that are expected to fail. Returns their error, or null if they succeed.</summary>
    public async Task<DbException?> ExecuteExpectingErrorAsync(string statements)
    {
        try
        {
            await ExecuteAsync(statements, [], CancellationToken.None).ConfigureAwait(false);
            return null;
        }
        catch (DbException failure)
        {
            return failure;
        }
    }

    public override async Task AbortAsync(SqlFenceDialect dialect)
    {
        if (Connection.State != ConnectionState.Open)
            return;

        try
        {
            // How to abort depends on both the driver and the database. On MySQL, for example, a failing statement can't be used to abort the transaction.
            // The library's abort for SQL Server makes the connection unusable until it's closed. An application with a custom dialect doesn't expect
            // that, so the dialect's own abort statement (Doom) is used instead.
            var database = SqlDatabase.Find(Connection);
            var isCustomSqlServerDialect = database == SqlDatabase.SqlServer && SqlDatabase.Find(dialect) != database;
            if (database is null || isCustomSqlServerDialect)
                await AbortWithStatementAsync(dialect.Doom).ConfigureAwait(false);
            else
                await database.AbortAsync(this).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsConnectionFailure(failure))
        {
            // The driver failed, so the database hasn't received the statement. It rolls back when the connection closes.
            await Connection.CloseAsync().ConfigureAwait(false);
        }
    }

    private async Task AbortWithStatementAsync(string? statement)
    {
        if (statement is null)
        {
            await RollbackAsync().ConfigureAwait(false);
            return;
        }

        // The transaction is known to be aborted only if the database rejects both this statement and the next one. An error without a SQLSTATE doesn't
        // come from the database. In every other case, the connection is closed, so that it can't write.
        var error = await ExecuteExpectingErrorAsync(statement).ConfigureAwait(false);
        if (error is { SqlState: not null })
        {
            var nextError = await ExecuteExpectingErrorAsync("SELECT 1").ConfigureAwait(false);
            if (nextError is not null)
                return;
        }

        await RollbackAsync().ConfigureAwait(false);
        await Connection.CloseAsync().ConfigureAwait(false);
    }
}
