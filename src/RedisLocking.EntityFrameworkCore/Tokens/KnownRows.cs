using System.Data;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Caches the <see cref="RowState"/> of each lock's row in the fence table for one context, to save database round trips.</summary>
/// <remarks>Contexts don't share this cache, because two contexts with the same connection string can use different schemas.</remarks>
internal sealed class KnownRows(IRelationalConnection connection)
{
    private readonly Dictionary<HeldLock, (RowState State, CheckedTransaction? Transaction)> _rows = [];

    // Identifies the database that the cached states belong to.
    private (string? ContextConnectionString, string DriverConnectionString, string Database) _location;

    // The arguments of the last successful call to AreRecorded, so that consecutive commands of a request don't examine each lock.
    private (LockSet? Locks, CheckedTransaction? Transaction) _lastRecorded;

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

        // Remove the leases of completed requests, so that a long-lived context doesn't retain every lease that it has worked under.
        var completedLocks = _rows.Keys.Where(other => other.Request.HasEnded).ToList();
        foreach (var completed in completedLocks)
            _rows.Remove(completed);

        foreach (var held in locks)
            _rows[held] = (state, transaction);
        _lastRecorded = default;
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
