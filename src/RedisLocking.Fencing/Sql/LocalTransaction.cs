using System.Data;
using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>A transaction that was started on its connection.</summary>
internal sealed class LocalTransaction : FencedTransaction
{
    private readonly DbTransaction _transaction;

    private LocalTransaction(DbConnection connection, DbTransaction transaction)
        : base(connection, transaction) => _transaction = transaction;

    // Npgsql uses the object again for the next user of the physical connection.
    public override bool IsOpen => Find(_transaction)?.Connection == Connection;

    /// <summary>The transaction, if it is open. After its end, drivers would run its statements with automatic commits.</summary>
    public static LocalTransaction? Find(DbTransaction transaction)
    {
        try
        {
            // Most drivers set the connection to null. SqlClient would make the owner's rollback throw if it were asked anything else then.
            if (transaction.Connection is not { State: ConnectionState.Open } connection)
                return null;

            // After the end, Npgsql keeps the connection, but no longer returns the isolation level.
            _ = transaction.IsolationLevel;
            return new LocalTransaction(connection, transaction);
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Rolls back, unless the driver knows that the server has done so.</summary>
    public Task RollbackAsync() => Find(_transaction) is null ? Task.CompletedTask : _transaction.RollbackAsync(CancellationToken.None);

    /// <summary>Runs statements that are meant to fail. Returns their error.</summary>
    public async Task<DbException?> FailAsync(string statements)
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

    public override async Task DoomAsync(SqlFenceDialect dialect)
    {
        if (Connection.State != ConnectionState.Open)
            return;

        try
        {
            // What works depends on the driver as much as on the database. On MySQL, for example, no error makes a whole transaction fail.
            // The way for SQL Server blocks the connection until it is closed, which applications with a dialect of their own do not expect.
            await (SqlDatabase.Of(Connection) is { } database && (database != SqlDatabase.SqlServer || SqlDatabase.Of(dialect) == database)
                ? database.DoomAsync(this)
                : DoomByStatementAsync(dialect.Doom)).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsFailureOfConnection(failure))
        {
            // The driver failed, so the server has not received the statement. When the connection closes, the server rolls back.
            await Connection.CloseAsync().ConfigureAwait(false);
        }
    }

    private async Task DoomByStatementAsync(string? statement)
    {
        if (statement is null)
        {
            await RollbackAsync().ConfigureAwait(false);
            return;
        }

        // An error with a SQL state comes from the server. If the next statement works, the transaction has not failed.
        if (await FailAsync(statement).ConfigureAwait(false) is not { SqlState: not null } || await FailAsync("SELECT 1").ConfigureAwait(false) is null)
        {
            await RollbackAsync().ConfigureAwait(false);
            await Connection.CloseAsync().ConfigureAwait(false);
        }
    }
}
