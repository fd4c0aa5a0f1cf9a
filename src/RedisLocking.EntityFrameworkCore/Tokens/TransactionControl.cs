using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Determines and changes the state of the database transaction on the open connection of a context.</summary>
internal sealed class TransactionControl(IRelationalConnection connection)
{
    /// <summary>The SQLSTATE of a write in a read-only transaction.</summary>
    public const string ReadOnlyTransaction = "25006";

    /// <summary>The SQLSTATE of a statement in a PostgreSQL transaction that an error has aborted.</summary>
    public const string PostgreSqlFailedTransaction = "25P02";

    private const string SqlServerReadOnlyDatabase = "3906";
    private const int MySqlOptionPreventsStatement = 1290;
    private const int MySqlReadOnlyMode = 1836;

    private readonly LockingTables _tables = LockingTables.Get(connection.Context);

    private DatabaseProvider Provider => _tables.Provider;

    private DbConnection Connection => connection.DbConnection;

    private SqlDatabase Database => _tables.FenceTable.Database!;

    /// <summary>
    /// Returns whether an error means that nothing can be committed anyway: on a read replica, in a read-only transaction, or in a failed transaction.
    /// </summary>
    public static bool CannotWrite(DbException failure) =>
        failure.SqlState is ReadOnlyTransaction or PostgreSqlFailedTransaction
        || failure.Data[DriverErrors.MySqlNumberKey] is MySqlOptionPreventsStatement or MySqlReadOnlyMode
        || failure.Data[DriverErrors.SqlServerNumberKey] is SqlServerReadOnlyDatabase
        || failure.Message.Contains("readonly database", StringComparison.Ordinal);

    /// <summary>Returns whether an error means that a statement of the application has committed implicitly, as a schema change does on MySQL.</summary>
    public bool IsImplicitCommit(ArgumentException failure) => failure.InnerException is DbException cause && Database.IsOutsideOfTransaction(cause);

    /// <summary>Returns whether the first read of the transaction creates a snapshot that all later reads use.</summary>
    public bool UsesSnapshots(CheckedTransaction transaction)
    {
        if (!transaction.IsOpen)
            return false;

        var hasDefaultLevel = transaction.DriverTransaction is null && IgnoresScopeIsolationLevel();
        var level = hasDefaultLevel ? IsolationLevel.Unspecified : transaction.IsolationLevel;
        return Provider.SnapshotLevels.Contains(level);
    }

    /// <summary>
    /// Returns whether the statement that records a token would create the transaction's snapshot before it locks the fence row. If that statement has to
    /// wait for the previous holder to commit, the snapshot doesn't include that commit. The database reports a conflict only if the commit updated the row.
    /// </summary>
    public bool CreatesSnapshotBeforeLocking(CheckedTransaction transaction) => !Provider.LocksRowsWithoutSnapshot && UsesSnapshots(transaction);

    /// <summary>Determines whether a transaction is still open. The database is queried only if the driver can't detect the end of a transaction.</summary>
    /// <param name="session">The session of the transaction, or null if the driver knows that the transaction has completed.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    public async Task<bool> IsInTransactionAsync(SqlSession? session, CancellationToken cancellationToken)
    {
        if (session is null)
            return false;
        if (!Provider.EndsTransactionsUnnoticed)
            return true;

        try
        {
            // The probe is a statement that fails outside of a transaction.
            await session.ExecuteAsync(Provider.TransactionProbe!, [], cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (DbException failure) when (Database.IsOutsideOfTransaction(failure))
        {
            return false;
        }
    }

    /// <summary>Begins the transaction of the ambient scope, so that the connection can close without another command.</summary>
    public async Task StartScopeTransactionAsync(CancellationToken cancellationToken)
    {
        if (Provider.ScopeStartStatement is not { } statement)
            return;

        try
        {
            var session = new SqlSession(Connection) { CommandTimeout = connection.CommandTimeout };
            await session.ExecuteAsync(statement, [], cancellationToken).ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.SqlState == PostgreSqlFailedTransaction)
        {
            // The transaction has already begun.
        }
    }

    /// <summary>Ensures that the transaction can commit nothing. Its idle limit is removed first, because the connection might close.</summary>
    public async Task AbortAsync(CheckedTransaction transaction, FencedTransaction session)
    {
        await transaction.RemoveIdleLimitAsync().ConfigureAwait(false);
        await session.AbortAsync(_tables.FenceTable.Dialect).ConfigureAwait(false);
    }

    public Task MakeReadOnlyAsync(SqlSession session, CancellationToken cancellationToken) =>
        session.ExecuteAsync(Provider.MakeReadOnlyStatement!, [], cancellationToken);

    // By default, MySqlConnector joins a TransactionScope with an XA transaction, which has the server's isolation level.
    private bool IgnoresScopeIsolationLevel()
    {
        if (Connection.GetType().Namespace != "MySqlConnector")
            return false;

        var settings = new DbConnectionStringBuilder { ConnectionString = Connection.ConnectionString };
        var isSet = settings.TryGetValue("UseXaTransactions", out var usesXa) || settings.TryGetValue("Use XA Transactions", out usesXa);
        var isXaDisabled = isSet && "false".Equals(usesXa as string, StringComparison.OrdinalIgnoreCase);
        return !isXaDisabled;
    }
}
