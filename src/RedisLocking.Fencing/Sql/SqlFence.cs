using System.Data;
using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// Makes a database reject the writes of a holder that has lost its lock without detecting it. A fence table stores the most recent lease of each lock, and
/// older leases are rejected. This class is immutable and thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Call <c>GuardAsync</c> first in the transaction, before the reads that determine what is written. From then on, the transactions of one lock run
/// sequentially. The fence works with any ADO.NET transaction, including those of Dapper and Entity Framework Core.
/// </para>
/// <para>
/// On MySQL and MariaDB, <c>GuardAsync</c> can fail with a deadlock (error 1213) at any isolation level. This occurs if the first transaction for a lock
/// name rolls back while two others wait for it. Retry the transaction.
/// </para>
/// </remarks>
public sealed class SqlFence
{
    /// <summary>The default name of the fence table: <c>lock_fence</c>.</summary>
    public const string DefaultTable = "lock_fence";

    /// <summary>The value that <see cref="RaiseAsync"/> stores as the lease ID, because it records a fencing token without a lease.</summary>
    private const string RaisedLeaseId = "raised";

    private readonly SqlTable _table;

    /// <summary>Initializes a new instance of the <see cref="SqlFence"/> class for a table in the application's database.</summary>
    /// <param name="table">
    /// The table name, as <c>table</c> or <c>schema.table</c>. It's inserted into statements without quotes. Applications that use different lock stores or
    /// key prefixes need different tables, because their tokens aren't comparable.
    /// </param>
    /// <param name="dialect">The SQL dialect of the database, or null for PostgreSQL.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> is not a valid name.</exception>
    public SqlFence(string table = DefaultTable, SqlFenceDialect? dialect = null)
        : this(SqlTable.ForFences(TableName.Parse(table), dialect ?? SqlFenceDialect.PostgreSql))
    {
    }

    internal SqlFence(SqlTable table) => _table = table;

    /// <summary>Gets the name of the fence table.</summary>
    public string Table => _table.Name;

    /// <summary>Gets a script that creates the fence table if it doesn't exist. Use it if another tool runs your migrations.</summary>
    public string CreateTableScript => _table.Fill(_table.Dialect.CreateTable);

    /// <summary>
    /// Creates the fence table if it doesn't exist. It's safe to call at every startup, even from multiple application instances concurrently.
    /// </summary>
    /// <param name="connection">An open connection. On MySQL, the statement commits any transaction that is open on the connection.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ArgumentException">The connection is not open.</exception>
    /// <exception cref="DbException">The database rejected the statement, for example because the user can't create tables.</exception>
    /// <exception cref="InvalidOperationException">The dialect doesn't match the connection.</exception>
    public async Task EnsureTableAsync(DbConnection connection, CancellationToken cancellationToken = default) =>
        await _table.EnsureAsync(RequireOpen(connection), CreateTableScript, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Records the lease's fencing token in the transaction, and throws if a newer holder has recorded its token. The lock's fence row remains locked until
    /// the transaction ends. If the lease covers multiple locks, all of them must pass the check.
    /// </summary>
    /// <param name="transaction">An open transaction that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease that protects the writes. It can guard multiple transactions, even concurrently.</param>
    /// <param name="cancellationToken">A token that cancels the wait for a previous transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or the fence row has a newer token or the same token from another lease.</exception>
    /// <exception cref="ArgumentException">The transaction has completed, or its connection is not open.</exception>
    /// <exception cref="InvalidOperationException">
    /// The fence table is missing or has the wrong structure, or the dialect doesn't match the connection.
    /// </exception>
    /// <exception cref="DbException">
    /// The database reported an error, such as a serialization failure (40001). This doesn't mean that the lease is lost. Retry the transaction.
    /// </exception>
    /// <remarks>If this method fails after it has validated its arguments, the transaction can no longer be committed.</remarks>
    public Task GuardAsync(DbTransaction transaction, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return GuardCoreAsync(RequireOpen(transaction, lease.Name), lease, idleLimit: null, cancellationToken);
    }

    /// <summary>
    /// Records the lease's fencing token in the transaction, and throws if a newer holder has recorded its token. The database also terminates the
    /// transaction if it's idle for too long, so that a paused holder doesn't block the next one. SQLite and SQL Server have no such limit.
    /// </summary>
    /// <param name="transaction">An open transaction that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease that protects the writes.</param>
    /// <param name="idleLimit">The maximum time between two statements, such as the lock's TTL: 100 ms to 24 h. MySQL rounds it up to whole seconds.</param>
    /// <param name="cancellationToken">A token that cancels the wait for a previous transaction of the same lock.</param>
    /// <returns>
    /// An object that removes the limit. Dispose it after the commit and before the connection, because on MySQL the limit is a connection setting.
    /// </returns>
    /// <inheritdoc cref="GuardAsync(DbTransaction, ILockLease, CancellationToken)"/>
    public Task<IAsyncDisposable> GuardAsync(DbTransaction transaction, ILockLease lease, TimeSpan idleLimit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return GuardCoreAsync(RequireOpen(transaction, lease.Name), lease, IdleLimit.Validate(idleLimit), cancellationToken);
    }

    /// <summary>
    /// Records the lease's fencing token in the ambient <see cref="System.Transactions.TransactionScope"/>, and throws if a newer holder has recorded its
    /// token. The connection is enlisted in the transaction if necessary.
    /// </summary>
    /// <param name="connection">An open connection that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease that protects the writes.</param>
    /// <param name="cancellationToken">A token that cancels the wait for a previous transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or the fence row has a newer token or the same token from another lease.</exception>
    /// <exception cref="ArgumentException">The connection is not open.</exception>
    /// <exception cref="InvalidOperationException">
    /// There is no ambient scope, the connection has a local transaction, or the fence table is missing or has the wrong structure.
    /// </exception>
    /// <exception cref="DbException">The database reported an error, such as a serialization failure (40001). Retry the scope.</exception>
    /// <remarks>
    /// If this method fails after it has validated its arguments and enlisted the connection, the scope can no longer be committed, and the connection is
    /// closed.
    /// </remarks>
    public Task GuardAsync(DbConnection connection, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        var transaction = ScopeTransaction.Join(RequireOpen(connection), lease.Name);
        return GuardCoreAsync(transaction, lease, idleLimit: null, cancellationToken);
    }

    /// <summary>
    /// Records the lease's fencing token in the ambient <see cref="System.Transactions.TransactionScope"/>, and throws if a newer holder has recorded its
    /// token. The database also terminates the transaction if it's idle for too long. SQL Server has no such limit.
    /// </summary>
    /// <param name="connection">An open connection that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease that protects the writes.</param>
    /// <param name="idleLimit">The maximum time between two statements: 100 ms to 24 h.</param>
    /// <param name="cancellationToken">A token that cancels the wait for a previous transaction of the same lock.</param>
    /// <returns>An object that removes the limit on MySQL. Dispose it before the connection.</returns>
    /// <inheritdoc cref="GuardAsync(DbConnection, ILockLease, CancellationToken)"/>
    public Task<IAsyncDisposable> GuardAsync(DbConnection connection, ILockLease lease, TimeSpan idleLimit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        var transaction = ScopeTransaction.Join(RequireOpen(connection), lease.Name);
        return GuardCoreAsync(transaction, lease, IdleLimit.Validate(idleLimit), cancellationToken);
    }

    /// <summary>
    /// Records a fencing token without a lease, so that all leases of the lock with a smaller token are rejected after the transaction commits. Call this
    /// with the token that <see cref="ILockAdministration.ForceReleaseAsync"/> returns, so that the previous holder can no longer write. If the row already
    /// has a newer token, nothing changes.
    /// </summary>
    /// <param name="transaction">An open transaction.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="token">The token, such as <see cref="ForcedRelease.FencingToken"/>.</param>
    /// <param name="cancellationToken">Cancels the wait for a transaction of the same lock.</param>
    /// <exception cref="ArgumentException">The transaction has completed, or its connection is not open.</exception>
    /// <exception cref="InvalidOperationException">
    /// The fence table is missing or has the wrong structure, or the dialect doesn't match the connection.
    /// </exception>
    /// <exception cref="DbException">The database reported an error, such as a serialization failure (40001). Retry the transaction.</exception>
    /// <remarks>If this method fails after it has validated its arguments, the transaction can no longer be committed.</remarks>
    public Task RaiseAsync(DbTransaction transaction, LockName name, FencingToken token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        var openTransaction = RequireOpen(transaction, name);

        // A rejection is ignored, because it means that the row already has this token or a newer one.
        return openTransaction.RunOrAbortAsync(
            _table,
            idleLimit: null,
            () => RecordOrFindRejectedAsync(openTransaction, [new(name, token, RaisedLeaseId)], cancellationToken),
            cancellationToken);
    }

    /// <summary>
    /// Removes the rows of locks that haven't been used for a long time, in batches of 1,000. Rows that a transaction has locked are skipped, except on SQLite.
    /// </summary>
    /// <param name="connection">An open connection that isn't in a transaction or a <c>TransactionScope</c>. Each statement commits immediately.</param>
    /// <param name="olderThan">The minimum age of a removed row: 2 to 3,650 days. A holder that was paused for longer might be able to write.</param>
    /// <param name="cancellationToken">Cancels the call. Batches that were already removed aren't restored.</param>
    /// <returns>The number of removed rows.</returns>
    /// <exception cref="ArgumentException">The connection is not open, or <paramref name="olderThan"/> is outside its range.</exception>
    /// <exception cref="InvalidOperationException">
    /// The fence table is missing or has the wrong structure, or the dialect doesn't match the connection.
    /// </exception>
    /// <exception cref="NotSupportedException">The dialect is not a built-in one.</exception>
    /// <exception cref="DbException">The database rejected the statement, for example because the user can't delete rows.</exception>
    public Task<long> RemoveOldRowsAsync(DbConnection connection, TimeSpan olderThan, CancellationToken cancellationToken = default) =>
        OldRows.RemoveAsync(RequireOpen(connection), _table, "guarded_at", FenceAge.Validate(olderThan), cancellationToken);

    internal static LocalTransaction RequireOpen(DbTransaction transaction, LockName name)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return LocalTransaction.Find(transaction)
            ?? throw new ArgumentException(
                $"The transaction to guard with lock '{name}' has already completed, or its connection is not open.", nameof(transaction));
    }

    private DbConnection RequireOpen(DbConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return connection.State == ConnectionState.Open
            ? connection
            : throw new ArgumentException($"The connection for table '{Table}' is not open.", nameof(connection));
    }

    private Task<IAsyncDisposable> GuardCoreAsync(FencedTransaction transaction, ILockLease lease, TimeSpan? idleLimit, CancellationToken cancellationToken) =>
        transaction.RunOrAbortAsync(_table, idleLimit, () => RecordTokensAsync(transaction, lease, cancellationToken), cancellationToken);

    private async Task RecordTokensAsync(FencedTransaction transaction, ILockLease lease, CancellationToken cancellationToken)
    {
        lease.ThrowIfLost();
        List<FenceEntry> toRecord = [];
        var entries = FenceEntry.From(lease);
        foreach (var entry in entries)
        {
            var isGuarded = await IsGuardedByOtherTransactionAsync(transaction, entry, cancellationToken).ConfigureAwait(false);
            if (!isGuarded)
                toRecord.Add(entry);
        }

        if (toRecord.Count > 0)
        {
            var rejected = await RecordOrFindRejectedAsync(transaction, [.. toRecord], cancellationToken).ConfigureAwait(false);
            if (rejected is not null)
                throw rejected.CreateRejection(_table);
        }

        // Track the row locks, so that other transactions of the same lease can avoid waiting for this one.
        foreach (var entry in entries)
        {
            var state = LeaseFenceState.GetOrCreate(entry.Lease!, transaction.Connection, _table);
            state.OnGuarded();
            state.Add(new RowHolder(transaction.Connection, () => transaction.IsOpen, IsExclusive: toRecord.Contains(entry), IsAutomatic: false));
        }
    }

    // The EF Core fence might have locked the fence row automatically in another transaction of the same request. That row lock already
    // blocks other holders, and waiting for it would deadlock the request.
    private async Task<bool> IsGuardedByOtherTransactionAsync(FencedTransaction transaction, FenceEntry entry, CancellationToken cancellationToken)
    {
        var state = LeaseFenceState.GetOrCreate(entry.Lease!, transaction.Connection, _table);
        var holders = await state.ConfirmOtherHoldersAsync(transaction, _table, entry.Name, cancellationToken).ConfigureAwait(false);
        holders.RemoveAll(holder => !holder.IsAutomatic);
        if (holders.Count == 0 || _table.Database is not { } database)
            return false;

        var values = entry.GetParameters(_table);
        if (holders.Exists(holder => holder.IsExclusive))
        {
            // The row can't be locked without waiting, so only check that it has no newer token.
            var newerRow = await transaction.FindAsync(_table.Fill(database.FindNewerRow), values, cancellationToken).ConfigureAwait(false);
            return newerRow is null;
        }

        var matchingRow = await transaction.FindAsync(_table.Fill(database.LockMatchingRow), values, cancellationToken).ConfigureAwait(false);
        return matchingRow is not null;
    }

    /// <summary>Records the tokens in the transaction. Returns the first one that is rejected, or null.</summary>
    internal Task<FenceEntry?> RecordOrFindRejectedAsync(FencedTransaction transaction, FenceEntry[] entries, CancellationToken cancellationToken) =>
        _table.UseAsync(transaction, () => RunGuardStatementsAsync(transaction, entries, cancellationToken), cancellationToken);

    private Task<FenceEntry?> RunGuardStatementsAsync(FencedTransaction transaction, FenceEntry[] entries, CancellationToken cancellationToken)
    {
        if (_table.Database is { } builtInDatabase)
            return builtInDatabase.GuardAsync(transaction, _table, entries, cancellationToken);

        return transaction.GuardEachAsync(_table.Dialect.Guard, _table, entries, cancellationToken);
    }
}
