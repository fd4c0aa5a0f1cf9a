using System.Data;
using System.Data.Common;
using System.Transactions;

namespace RedisLocking.Sql;

/// <summary>Represents the transaction of a <see cref="TransactionScope"/>. The scope begins it on the connection, and commits it or rolls it back.</summary>
internal sealed class ScopeTransaction : FencedTransaction
{
    private readonly Transaction _transaction;

    private ScopeTransaction(DbConnection connection, Transaction transaction)
        : base(connection, transaction: null) => _transaction = transaction;

    public override bool IsOpen => GetStatus(_transaction) == TransactionStatus.Active;

    public override bool IsSerializable => IsOpen && _transaction.IsolationLevel == System.Transactions.IsolationLevel.Serializable;

    /// <summary>Returns the status of the transaction, or null if its scope is disposed.</summary>
    public static TransactionStatus? GetStatus(Transaction transaction)
    {
        try
        {
            return transaction.TransactionInformation.Status;
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    /// <summary>Returns a wrapper for a connection that is already enlisted in the transaction.</summary>
    public static ScopeTransaction FromEnlisted(DbConnection connection, Transaction transaction) => new(connection, transaction);

    /// <summary>Enlists the connection in the transaction of the current scope.</summary>
    /// <exception cref="InvalidOperationException">There is no scope, or the connection has another transaction, or cannot join the scope's.</exception>
    public static ScopeTransaction Join(DbConnection connection, LockName name)
    {
        var transaction = System.Transactions.Transaction.Current ?? throw new InvalidOperationException(
            $"Cannot guard the connection with lock '{name}' because there is no ambient TransactionScope. "
            + $"Create the scope with {nameof(TransactionScopeAsyncFlowOption)}.{nameof(TransactionScopeAsyncFlowOption.Enabled)}, so that it flows "
            + "across await. Alternatively, begin a transaction on the connection, and pass that transaction to GuardAsync.");
        try
        {
            // A connection that was opened before the scope, or with Enlist=false, would autocommit each statement. If it's already enlisted, this call has
            // no effect.
            connection.EnlistTransaction(transaction);
            return new ScopeTransaction(connection, transaction);
        }
        catch (NotSupportedException failure)
        {
            throw new InvalidOperationException(
                $"Cannot guard the connection with lock '{name}' because {connection.GetType().Name} cannot enlist in a TransactionScope. "
                + "Begin a transaction on the connection, and pass that transaction to GuardAsync.",
                failure);
        }
    }

    public override async Task AbortAsync(SqlFenceDialect dialect)
    {
        _transaction.Rollback();

        // The connection no longer belongs to the transaction, and would autocommit the next statements.
        if (Connection.State == ConnectionState.Open)
            await Connection.CloseAsync().ConfigureAwait(false);
        Connection.StateChange += RejectOpenInScope;
    }

    // Dapper and EF Core reopen a closed connection. With Enlist=false, the driver wouldn't detect that the scope has failed and would autocommit their
    // writes, so the connection is prevented from opening inside that scope.
    private void RejectOpenInScope(object sender, StateChangeEventArgs change)
    {
        if (change.CurrentState != ConnectionState.Open)
            return;
        if (_transaction.Equals(System.Transactions.Transaction.Current))
        {
            ConnectionBlock.BlockOrClose(Connection);
            throw new TransactionAbortedException(
                "Cannot reopen the connection because a fencing check has failed in this TransactionScope. Dispose the scope.");
        }

        Connection.StateChange -= RejectOpenInScope;
    }
}
