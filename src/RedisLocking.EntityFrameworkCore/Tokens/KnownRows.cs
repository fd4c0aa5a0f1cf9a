using System.Data;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Caches the <see cref="RowState"/> of each lock's row in the fence table for one context, to save database round trips.</summary>
/// <remarks>
/// The cache is cleared whenever the context might have switched to another schema, so that its next command verifies the tokens. Contexts don't share it,
/// because two contexts with the same connection string can use different schemas.
/// </remarks>
internal sealed class KnownRows(IRelationalConnection connection, ApplicationInterceptors interceptors)
{
    private readonly Dictionary<HeldLock, (RowState State, CheckedTransaction? Transaction)> _rows = [];

    // Identifies the database that the cached states belong to.
    private (string? ContextConnectionString, string DriverConnectionString, string Database) _location;

    // The arguments of the last successful call to AreRecorded, so that consecutive commands of a request don't examine each lock.
    private (LockSet? Locks, CheckedTransaction? Transaction) _lastRecorded;

    // True if the database session might have a setting that selects another schema. Such a setting is lost when the connection is reopened.
    private bool _mayHaveSessionSettings;

    /// <summary>Gets whether the application has had direct access to the connection since it was opened, and so might have read in another schema.</summary>
    public bool IsConnectionExposed { get; private set; }

    /// <summary>Determines whether the tokens of all locks are known to be recorded, and none of them has a successor that must be checked instead.</summary>
    public bool AreRecorded(LockSet locks, CheckedTransaction? transaction)
    {
        ClearIfDatabaseChanged();
        if (_lastRecorded == (locks, transaction))
            return true;

        var areRecorded = locks.TrueForAll(held => GetState(held, transaction) >= RowState.Recorded && !held.HasSuccessor);
        if (areRecorded)
            _lastRecorded = (locks, transaction);
        return areRecorded;
    }

    /// <summary>Gets the state of a row. A state that was reached in a transaction applies only in that transaction, which can be rolled back.</summary>
    public RowState GetState(HeldLock held, CheckedTransaction? transaction)
    {
        ClearIfDatabaseChanged();
        if (!_rows.TryGetValue(held, out var row))
            return RowState.Unknown;

        var isValid = row.Transaction is null || row.Transaction == transaction;
        return isValid ? row.State : RowState.Unknown;
    }

    public void SetState(LockSet locks, RowState state, CheckedTransaction? transaction)
    {
        if (locks.Count == 0)
            return;

        // Remove the leases of completed requests and transactions, so that a long-lived context doesn't retain every lease that it has worked under.
        foreach (var (other, row) in _rows)
        {
            var isFromPreviousTransaction = transaction is not null && row.Transaction is not null && row.Transaction != transaction;
            if (other.Request.HasEnded || isFromPreviousTransaction)
                _rows.Remove(other);
        }

        foreach (var held in locks)
            _rows[held] = (state, transaction);
        _lastRecorded = default;
    }

    public void OnConnectionOpened()
    {
        // A connection interceptor can select a tenant.
        if (_mayHaveSessionSettings || interceptors.ForConnections)
            Clear();
        _mayHaveSessionSettings = false;
        IsConnectionExposed = false;
    }

    public void OnTransactionStarting()
    {
        if (interceptors.ForTransactions)
            Clear();
    }

    /// <summary>Reports that the application can send commands that the fence doesn't see. They're assumed to read data and select another schema.</summary>
    public void OnConnectionExposed(LockSet locks)
    {
        locks.ForEach(static held => held.OnRead());
        IsConnectionExposed = true;
        OnSchemaMayHaveChanged();
    }

    public void OnSchemaMayHaveChanged()
    {
        _mayHaveSessionSettings = true;
        Clear();
    }

    /// <summary>Clears the cache, because the context might have switched to another schema, or its transaction might have lost its row locks.</summary>
    public void Clear()
    {
        _rows.Clear();
        _lastRecorded = default;
    }

    // An application can switch a context to the database of another tenant, through EF Core or through the driver.
    private void ClearIfDatabaseChanged()
    {
        var driverConnection = connection.DbConnection;
        if (driverConnection.State != ConnectionState.Open)
            return;

        var location = (connection.ConnectionString, driverConnection.ConnectionString, driverConnection.Database);
        if (location != _location)
            Clear();
        _location = location;
    }
}
