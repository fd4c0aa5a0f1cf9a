using System.Data;
using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// Lets a database refuse the writes of a holder that has lost its lock without noticing it. A table contains, for each lock, the latest lease
/// that has written. Earlier leases are refused. Immutable and thread-safe.
/// </summary>
/// <remarks>
/// The guard must be the first statement of the transaction, before the reads that decide what is written. From there on, transactions of one
/// lock run one after the other. It works with any ADO.NET transaction, so also with those of Dapper and Entity Framework.
/// </remarks>
public sealed class SqlFence
{
    /// <summary>The default name of the fence table: <c>lock_fence</c>.</summary>
    public const string DefaultTable = "lock_fence";

    /// <summary>Replaces the lease id if the token was raised without a lease.</summary>
    private const string RaisedBy = "raised";

    private readonly SqlTable _table;

    /// <summary>Creates a fence that uses a table in the application's database.</summary>
    /// <param name="table">
    /// <c>table</c> or <c>schema.table</c>. Statements contain it unquoted. Applications whose locks are in different stores, or have different
    /// key prefixes, need different tables, because their tokens cannot be compared.
    /// </param>
    /// <param name="dialect">The SQL of the database. Null uses PostgreSQL.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> is not a valid name.</exception>
    public SqlFence(string table = DefaultTable, SqlFenceDialect? dialect = null)
        : this(SqlTable.OfFences(TableName.Parse(table), dialect ?? SqlFenceDialect.PostgreSql))
    {
    }

    internal SqlFence(SqlTable table) => _table = table;

    /// <summary>The fence table.</summary>
    public string Table => _table.Name;

    /// <summary>The script that creates the fence table if it is missing. Use it if another tool runs your migrations.</summary>
    public string CreateTableScript => _table.Fill(_table.Dialect.CreateTable);

    /// <summary>Creates the fence table if it is missing. It may run at every start, also on several servers at the same time.</summary>
    /// <param name="connection">An open connection. On MySQL, the statement commits a transaction that the connection is in.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ArgumentException">The connection is not open.</exception>
    /// <exception cref="DbException">The database refused, for example because its user may not create tables.</exception>
    /// <exception cref="InvalidOperationException">The dialect does not fit the connection.</exception>
    public async Task EnsureTableAsync(DbConnection connection, CancellationToken cancellationToken = default) =>
        await _table.EnsureAsync(Open(connection), CreateTableScript, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Lets the transaction continue if no later holder of the lock has written. Locks the row of the lock in the fence table until the transaction
    /// ends. If the lease is for several locks, all of them are checked, and all must pass.
    /// </summary>
    /// <param name="transaction">An open transaction that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease for the writes. It may guard many transactions, also at the same time.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or a later lease (or another one with the same token) has written.</exception>
    /// <exception cref="ArgumentException">The transaction has ended, or its connection is not open.</exception>
    /// <exception cref="InvalidOperationException">The fence table is missing or is not a fence table, or the dialect does not fit the connection.</exception>
    /// <exception cref="DbException">
    /// The database's own error, such as a serialization failure (40001). It says nothing about the lease. Run the transaction again.
    /// </exception>
    /// <remarks>If this fails for any reason, the transaction cannot be committed any more.</remarks>
    public Task GuardAsync(DbTransaction transaction, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return GuardCoreAsync(Open(transaction, lease.Name), lease, idleLimit: null, cancellationToken);
    }

    /// <summary>
    /// Lets the transaction continue if no later holder of the lock has written, and lets the database end it if it is idle for too long. A holder
    /// that is paused inside its transaction then does not block the next one. SQLite and SQL Server have no such limit.
    /// </summary>
    /// <param name="transaction">An open transaction that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease for the writes.</param>
    /// <param name="idleLimit">The longest time between two statements, such as the TTL of the lock: 100 ms to 24 h. MySQL rounds it up to seconds.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the same lock.</param>
    /// <returns>Dispose it after the commit and before the connection, because on MySQL the limit is a setting of the connection.</returns>
    /// <inheritdoc cref="GuardAsync(DbTransaction, ILockLease, CancellationToken)"/>
    public Task<IAsyncDisposable> GuardAsync(DbTransaction transaction, ILockLease lease, TimeSpan idleLimit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return GuardCoreAsync(Open(transaction, lease.Name), lease, IdleLimit.Checked(idleLimit), cancellationToken);
    }

    /// <summary>
    /// Lets the surrounding <see cref="System.Transactions.TransactionScope"/> continue if no later holder of the lock has written. The connection
    /// joins the transaction if needed.
    /// </summary>
    /// <param name="connection">An open connection that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease for the writes.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or a later lease (or another one with the same token) has written.</exception>
    /// <exception cref="ArgumentException">The connection is not open.</exception>
    /// <exception cref="InvalidOperationException">
    /// There is no surrounding scope, or the connection has its own transaction. Or the fence table is missing, or is not a fence table.
    /// </exception>
    /// <exception cref="DbException">The database's own error, such as a serialization failure (40001). Run the scope again.</exception>
    /// <remarks>If this fails for any reason, the scope cannot be committed any more, and the connection is closed.</remarks>
    public Task GuardAsync(DbConnection connection, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return GuardCoreAsync(ScopeTransaction.Join(Open(connection), lease.Name), lease, idleLimit: null, cancellationToken);
    }

    /// <summary>
    /// Lets the surrounding <see cref="System.Transactions.TransactionScope"/> continue if no later holder of the lock has written, and lets the
    /// database end it if it is idle for too long. SQL Server has no such limit.
    /// </summary>
    /// <param name="connection">An open connection that has not yet read the data on which its writes depend.</param>
    /// <param name="lease">The lease for the writes.</param>
    /// <param name="idleLimit">The longest time between two statements: 100 ms to 24 h.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the same lock.</param>
    /// <returns>Dispose it before the connection. On MySQL that ends the limit.</returns>
    /// <inheritdoc cref="GuardAsync(DbConnection, ILockLease, CancellationToken)"/>
    public Task<IAsyncDisposable> GuardAsync(DbConnection connection, ILockLease lease, TimeSpan idleLimit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return GuardCoreAsync(ScopeTransaction.Join(Open(connection), lease.Name), lease, IdleLimit.Checked(idleLimit), cancellationToken);
    }

    /// <summary>
    /// Refuses all leases of the lock with a smaller token, as soon as the transaction is committed. Call it with the token that
    /// <see cref="ILockAdministration.ForceReleaseAsync"/> returns when an administrator takes a lock away, so that the former holder can write
    /// nothing more. If a later lease has already written, nothing changes.
    /// </summary>
    /// <param name="transaction">An open transaction.</param>
    /// <param name="name">The lock.</param>
    /// <param name="token">The token, such as <see cref="ForcedRelease.FencingToken"/>.</param>
    /// <param name="cancellationToken">Cancels the wait for a transaction of the same lock.</param>
    /// <inheritdoc cref="GuardAsync(DbTransaction, ILockLease, CancellationToken)"/>
    public Task RaiseAsync(DbTransaction transaction, LockName name, FencingToken token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        var open = Open(transaction, name);
        return open.RunOrDoomAsync(_table, idleLimit: null, () => FindRefusedAsync(open, [new(name, token, RaisedBy)], cancellationToken), cancellationToken);
    }

    /// <summary>Removes the rows of locks that were not guarded for a long time, 1,000 a statement. It skips rows that a transaction has locked.</summary>
    /// <param name="connection">An open connection without a transaction, also without that of a scope. Each statement commits.</param>
    /// <param name="olderThan">2 to 3,650 days. A holder that was paused for longer than this may be able to write.</param>
    /// <param name="cancellationToken">Cancels the call. Rows that were removed stay removed.</param>
    /// <returns>The number of removed rows.</returns>
    /// <exception cref="ArgumentException">The connection is not open, or <paramref name="olderThan"/> is outside its range.</exception>
    /// <exception cref="InvalidOperationException">The fence table is missing or is not a fence table, or the dialect does not fit the connection.</exception>
    /// <exception cref="NotSupportedException">The dialect is not a built-in one.</exception>
    /// <exception cref="DbException">The database refused, for example because its user may not delete.</exception>
    public Task<long> RemoveOldRowsAsync(DbConnection connection, TimeSpan olderThan, CancellationToken cancellationToken = default) =>
        OldRows.RemoveAsync(Open(connection), _table, "guarded_at", FenceAge.Checked(olderThan), cancellationToken);

    internal static LocalTransaction Open(DbTransaction transaction, LockName name)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return LocalTransaction.Find(transaction)
            ?? throw new ArgumentException($"The transaction to guard with lock '{name}' has ended, or its connection is not open.", nameof(transaction));
    }

    private DbConnection Open(DbConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return connection.State == ConnectionState.Open ? connection : throw new ArgumentException($"The connection for table '{Table}' is not open.", nameof(connection));
    }

    internal Task<IAsyncDisposable> GuardCoreAsync(FencedTransaction transaction, ILockLease lease, TimeSpan? idleLimit, CancellationToken cancellationToken) =>
        transaction.RunOrDoomAsync(_table, idleLimit, async () =>
        {
            lease.ThrowIfLost();
            List<FenceClaim> toRaise = [];
            var claims = FenceClaim.Of(lease);
            foreach (var claim in claims)
            {
                if (!await PassesBesideAsync(transaction, claim, cancellationToken).ConfigureAwait(false))
                    toRaise.Add(claim);
            }

            if (toRaise.Count > 0 && await FindRefusedAsync(transaction, [.. toRaise], cancellationToken).ConfigureAwait(false) is { } refused)
                throw refused.Refusal(_table);
            foreach (var claim in claims)
            {
                var state = DatabaseClaim.Of(claim.Lease!, transaction.Connection, _table);
                state.HasGuarded = true;
                state.Add(new RowHolder(transaction.Connection, () => transaction.IsOpen, IsExclusive: toRaise.Contains(claim), IsAutomatic: false));
            }
        }, cancellationToken);

    // GuardOwnTransactions may have locked the row in a transaction of the same request, which would wait for this one. It keeps other holders out.
    private async Task<bool> PassesBesideAsync(FencedTransaction transaction, FenceClaim claim, CancellationToken cancellationToken)
    {
        var holders = await DatabaseClaim.Of(claim.Lease!, transaction.Connection, _table)
            .ConfirmHoldersBesideAsync(transaction, _table, claim.Name, cancellationToken).ConfigureAwait(false);
        holders.RemoveAll(holder => !holder.IsAutomatic);
        if (holders.Count == 0 || _table.Database is not { } database)
            return false;

        var isExclusive = holders.Exists(holder => holder.IsExclusive);
        var row = await transaction.FindAsync(_table.Fill(isExclusive ? database.FindLaterRow : database.ShareRow), claim.Values(_table), cancellationToken)
            .ConfigureAwait(false);
        return isExclusive ? row is null : row is not null;
    }

    internal Task<FenceClaim?> FindRefusedAsync(FencedTransaction transaction, FenceClaim[] claims, CancellationToken cancellationToken) =>
        _table.UseAsync(
            transaction,
            () => _table.Database?.GuardAsync(transaction, _table, claims, cancellationToken) ?? transaction.GuardEachAsync(_table.Dialect.Guard, _table, claims, cancellationToken),
            cancellationToken);
}
