using System.Data.Common;
using System.Transactions;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// Stores the responses of idempotent requests in a SQL database. An endpoint can store its response in the same transaction as its data, so that either both
/// are committed or neither is, even if the process crashes. Register it as <see cref="IAnswerStore"/>.
/// </summary>
/// <remarks>
/// <para>
/// Expired records are ignored, and <see cref="RemoveOldRowsAsync"/> deletes them. A method without a transaction parameter commits immediately, and
/// doesn't enlist in a <see cref="TransactionScope"/>.
/// </para>
/// <para>
/// Registering a lock provider never replaces the <c>IAnswerStore</c> of the application, even with <c>AddTestLocking</c>. A warning is logged if this
/// store is registered, but not as <c>IAnswerStore</c>.
/// </para>
/// </remarks>
public sealed class SqlAnswerStore : IAnswerStore
{
    /// <summary>The default name of the table: <c>idempotent_answers</c>.</summary>
    public const string DefaultTable = "idempotent_answers";

    // The maximum number of attempts for a statement that the database rolls back because it conflicts with a concurrent statement. The other statement can
    // then proceed, so a few attempts are usually enough.
    private const int MaxAttempts = 5;

    // Exactly one of these two fields is set, depending on the constructor.
    private readonly DbDataSource? _source;
    private readonly DbConnection? _borrowedConnection;

    private readonly SqlDatabase _database;
    private readonly SqlTable _table;

    /// <summary>Initializes a new instance of the <see cref="SqlAnswerStore"/> class for PostgreSQL, without accessing the database.</summary>
    /// <param name="database">The application's database.</param>
    /// <param name="table">The table name, as <c>table</c> or <c>schema.table</c>. It's inserted into statements without quotes.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> isn't a valid name.</exception>
    public SqlAnswerStore(DbDataSource database, string table = DefaultTable)
        : this(database, SqlFenceDialect.PostgreSql, table)
    {
    }

    /// <summary>Initializes a new instance of the <see cref="SqlAnswerStore"/> class, without accessing the database.</summary>
    /// <param name="database">The application's database. <see cref="DbProviderFactory.CreateDataSource"/> creates a data source for any driver.</param>
    /// <param name="dialect">One of the built-in dialects.</param>
    /// <param name="table">The table name, as <c>table</c> or <c>schema.table</c>. It's inserted into statements without quotes.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> isn't a valid name, or the dialect isn't built in.</exception>
    public SqlAnswerStore(DbDataSource database, SqlFenceDialect dialect, string table = DefaultTable)
    {
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(dialect);
        _source = database;
        _table = SqlTable.ForResponses(TableName.Parse(table), dialect);
        _database = _table.Database ?? throw new ArgumentException(
            $"Storing responses requires a built-in dialect: PostgreSql, MySql, Sqlite or SqlServer. For another database, implement {nameof(IAnswerStore)}.",
            nameof(dialect));
    }

    /// <summary>Initializes a store on an open connection, which it doesn't dispose.</summary>
    internal SqlAnswerStore(DbConnection openConnection, SqlTable table)
    {
        _borrowedConnection = openConnection;
        _table = table;
        _database = table.Database!;
    }

    /// <summary>Gets the name of the table.</summary>
    public string Table => _table.Name;

    /// <summary>Gets a script that creates the table if it doesn't exist. Use it if another tool runs your migrations.</summary>
    public string CreateTableScript => _table.Fill(_database.ReadScript(DefaultTable));

    /// <summary>Creates the table if it doesn't exist. It's safe to call at every startup, even from multiple application instances concurrently.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="DbException">The database rejected the statement, for example because the user can't create tables.</exception>
    /// <exception cref="InvalidOperationException">The dialect doesn't match the database.</exception>
    public Task EnsureTableAsync(CancellationToken cancellationToken = default) =>
        WithConnectionAsync(connection => _table.EnsureAsync(connection, CreateTableScript, cancellationToken), cancellationToken);

    /// <summary>Stores the response in the same transaction as the request's data. Commit the transaction afterward.</summary>
    /// <param name="transaction">The open transaction, in the database of this store.</param>
    /// <param name="answer">The response to store.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">A newer request with the same idempotency key has started.</exception>
    /// <exception cref="ArgumentException">The transaction has completed, or its connection is not open.</exception>
    /// <exception cref="InvalidOperationException">The table is missing or has the wrong structure, or the dialect doesn't match the connection.</exception>
    /// <exception cref="DbException">The database reported an error.</exception>
    /// <remarks>If this method throws after it has validated its arguments, the transaction can no longer commit anything.</remarks>
    public async Task KeepAsync(DbTransaction transaction, AnswerToKeep answer, CancellationToken cancellationToken = default) =>
        await KeepCoreAsync(transaction, answer, idleLimit: null, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Stores the response in the same transaction as the request's data, and makes the database terminate that transaction if it's idle for too long. A
    /// process that is paused before its commit then doesn't block a duplicate request. SQLite and SQL Server have no such limit.
    /// </summary>
    /// <param name="transaction">The open transaction, in the database of this store.</param>
    /// <param name="answer">The response to store.</param>
    /// <param name="idleLimit">The maximum time between two statements: 100 ms to 24 h. MySQL rounds it up to whole seconds.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>
    /// An object that removes the limit. Dispose it after the commit and before the connection, because on MySQL the limit is a connection setting.
    /// </returns>
    /// <inheritdoc cref="KeepAsync(DbTransaction, AnswerToKeep, CancellationToken)"/>
    public Task<IAsyncDisposable> KeepAsync(
        DbTransaction transaction, AnswerToKeep answer, TimeSpan idleLimit, CancellationToken cancellationToken = default) =>
        KeepCoreAsync(transaction, answer, IdleLimit.Validate(idleLimit), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return ExecuteWithRetriesAsync(answer.Name, async session =>
        {
            var row = await FindRowAsync(session, _database.Responses.Store, GetParameters(answer), cancellationToken).ConfigureAwait(false);
            return row is not null;
        }, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return ExecuteWithRetriesAsync(name, session => FindCoreAsync(session, name, cancellationToken), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return ExecuteWithRetriesAsync(name, async session =>
        {
            while (true)
            {
                var values = GetParameters(name, token, request, keepFor);
                var statements = _table.Fill(_database.WithAutocommit($"{_database.FindResponse};\n{_database.Responses.Begin}"));
                var rows = await session.QueryAsync(statements, values, cancellationToken).ConfigureAwait(false);
                if (rows is [var previous, not null])
                    return new AnswerRecord(token, request, Answer: null) { IsNew = previous is null };

                // Another record exists, so return that one. If it has expired in the meantime, try again to create the new one.
                var record = await FindCoreAsync(session, name, cancellationToken).ConfigureAwait(false);
                if (record is not null)
                    return record;
            }
        }, cancellationToken);
    }

    /// <summary>Removes the expired records in batches of 1,000. Records that a transaction has locked are skipped, except on SQLite.</summary>
    /// <param name="cancellationToken">Cancels the call. Batches that were already removed aren't restored.</param>
    /// <returns>The number of removed records.</returns>
    /// <exception cref="InvalidOperationException">The table is missing or has the wrong structure, or the dialect doesn't match the database.</exception>
    /// <exception cref="DbException">The database rejected the statement, for example because the user can't delete rows.</exception>
    public Task<long> RemoveOldRowsAsync(CancellationToken cancellationToken = default) =>
        WithConnectionAsync(connection => OldRows.RemoveAsync(connection, _table, "ends_at", TimeSpan.Zero, cancellationToken), cancellationToken);

    private Task<IAsyncDisposable> KeepCoreAsync(DbTransaction transaction, AnswerToKeep response, TimeSpan? idleLimit, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(response);
        var session = LocalTransaction.Find(transaction)
            ?? throw new ArgumentException(
                $"The transaction for the response of '{response.Name}' has already completed, or its connection is not open.", nameof(transaction));
        var sql = _table.Fill(_database.InTransaction(_database.Responses.Store));
        return session.RunOrAbortAsync(_table, idleLimit, async () =>
        {
            var values = GetParameters(response);
            var row = await _table.UseAsync(session, () => session.FindAsync(sql, values, cancellationToken), cancellationToken).ConfigureAwait(false);
            if (row is null)
            {
                throw new LockLostException(
                    response.Name,
                    $"The response for '{response.Name}' was rejected because table '{Table}' has a request with a newer token than {response.Token}.");
            }
        }, cancellationToken);
    }

    private async Task<AnswerRecord?> FindCoreAsync(SqlSession session, LockName name, CancellationToken cancellationToken)
    {
        var row = await FindRowAsync(session, _database.FindResponse, [new("@name", _table.GetKey(name))], cancellationToken).ConfigureAwait(false);
        if (row is null)
            return null;

        var token = new FencingToken((long)row[0]);
        var request = (byte[])row[1];
        var response = row[2] is byte[] bytes ? bytes : default(ReadOnlyMemory<byte>?);
        return new AnswerRecord(token, request, response);
    }

    private Task<object[]?> FindRowAsync(SqlSession session, string statements, SqlValue[] values, CancellationToken cancellationToken) =>
        session.FindAsync(_table.Fill(_database.WithAutocommit(statements)), values, cancellationToken);

    private SqlValue[] GetParameters(AnswerToKeep response) =>
        [.. GetParameters(response.Name, response.Token, response.Request, response.KeepFor), new("@response", response.Answer.ToArray())];

    private SqlValue[] GetParameters(LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor) =>
        ResponseStatements.GetParameters(_table, name, token.Value, replaceable: token.Value, request, keepFor);

    /// <summary>Runs an operation outside of a transaction, and retries it after a conflict with a concurrent statement.</summary>
    /// <exception cref="LockUnavailableException">The database didn't respond, or returned an error that isn't retried.</exception>
    private async ValueTask<T> ExecuteWithRetriesAsync<T>(LockName name, Func<SqlSession, Task<T>> operation, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await WithConnectionAsync(connection =>
                {
                    var session = new SqlSession(connection);
                    return _table.UseAsync(session, () => operation(session), cancellationToken);
                }, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (SqlSession.IsUnavailable(failure))
            {
                var canRetry = attempt < MaxAttempts && failure is DbException error && _database.IsConflict(error);
                if (canRetry)
                    continue;

                var message = $"The response for '{name}' could not be read or stored: {failure.Message}";
                throw new LockUnavailableException(name, message, failure) { IsDatabaseFailure = true };
            }
        }
    }

    private async Task<T> WithConnectionAsync<T>(Func<DbConnection, Task<T>> use, CancellationToken cancellationToken)
    {
        if (_source is null)
            return await use(_borrowedConnection!).ConfigureAwait(false);

        // The record must be committed immediately. In a TransactionScope around the request, that commit would also commit the application's writes.
        using var suppressed = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        var connection = await _source.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
            return await use(connection).ConfigureAwait(false);
    }
}
