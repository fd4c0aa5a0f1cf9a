using System.Data.Common;
using System.Transactions;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// Stores the answers of idempotent requests in a SQL database. An endpoint can write its answer in the transaction of its data.
/// Then either both exist or neither, even if the process dies. Register it as <see cref="IAnswerStore"/>.
/// </summary>
/// <remarks>
/// Records that have ended are not used. <see cref="RemoveOldRowsAsync"/> deletes them. A method that takes no transaction commits by itself,
/// and does not join a <see cref="TransactionScope"/>.
/// </remarks>
public sealed class SqlAnswerStore : IAnswerStore
{
    /// <summary>The table used when none is named: <c>idempotent_answers</c>.</summary>
    public const string DefaultTable = "idempotent_answers";

    // Of the statements that conflict, one always wins, so a few attempts are enough.
    private const int Attempts = 5;

    private readonly DbDataSource? _source;
    private readonly DbConnection? _borrowed;
    private readonly SqlDatabase _database;
    private readonly SqlTable _table;

    /// <summary>Creates a store in PostgreSQL. This sends nothing to the database.</summary>
    /// <param name="database">The application's database.</param>
    /// <param name="table"><c>table</c> or <c>schema.table</c>, which is put into statements without quotes.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> is no such name.</exception>
    public SqlAnswerStore(DbDataSource database, string table = DefaultTable)
        : this(database, SqlFenceDialect.PostgreSql, table)
    {
    }

    /// <summary>Creates a store. This sends nothing to the database.</summary>
    /// <param name="database">The application's database. <see cref="DbProviderFactory.CreateDataSource"/> makes one for any driver.</param>
    /// <param name="dialect">One of the built-in dialects.</param>
    /// <param name="table"><c>table</c> or <c>schema.table</c>, which is put into statements without quotes.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> is no such name, or the dialect is not built in.</exception>
    public SqlAnswerStore(DbDataSource database, SqlFenceDialect dialect, string table = DefaultTable)
    {
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(dialect);
        _source = database;
        _table = SqlTable.OfAnswers(TableName.Parse(table), dialect);
        _database = _table.Database ?? throw new ArgumentException(
            $"Answers need a built-in dialect: PostgreSql, MySql, Sqlite or SqlServer. For another database, implement {nameof(IAnswerStore)}.", nameof(dialect));
    }

    /// <summary>A store on an open connection that it does not dispose.</summary>
    internal SqlAnswerStore(DbConnection open, SqlTable table) => (_borrowed, _table, _database) = (open, table, table.Database!);

    /// <summary>The table of the answers.</summary>
    public string Table => _table.Name;

    /// <summary>Creates the table if it is missing, for applications whose migrations another tool runs.</summary>
    public string CreateTableScript => _table.Fill(_database.ReadScript(DefaultTable));

    /// <summary>Creates the table if it is missing. It can run at every start, on several servers at once.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="DbException">The database refused, for example because its user may not create tables.</exception>
    /// <exception cref="InvalidOperationException">The dialect does not fit the database.</exception>
    public Task EnsureTableAsync(CancellationToken cancellationToken = default) =>
        WithConnectionAsync(connection => _table.EnsureAsync(connection, CreateTableScript, cancellationToken), cancellationToken);

    /// <summary>Writes the answer in the transaction of the data. Commit it afterwards.</summary>
    /// <param name="transaction">The open transaction, in the database of this store.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">A later request with the same key has begun.</exception>
    /// <exception cref="ArgumentException">The transaction has ended, or its connection is not open.</exception>
    /// <exception cref="InvalidOperationException">The table is missing or is another table, or the dialect does not fit the connection.</exception>
    /// <exception cref="DbException">The database's own error.</exception>
    /// <remarks>If this method throws, the transaction can commit nothing any more.</remarks>
    public async Task KeepAsync(DbTransaction transaction, AnswerToKeep answer, CancellationToken cancellationToken = default) =>
        await KeepCoreAsync(transaction, answer, idleLimit: null, cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Writes the answer in the transaction of the data, and lets the database end that transaction if it is idle for too long. A process that is
    /// paused before its commit then does not block a repeated request. SQLite and SQL Server have no such limit.
    /// </summary>
    /// <param name="transaction">The open transaction, in the database of this store.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="idleLimit">The longest time between two statements: 100 ms to 24 h. MySQL rounds it up to seconds.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Dispose it after the commit and before the connection, because on MySQL the limit is a setting of the connection.</returns>
    /// <inheritdoc cref="KeepAsync(DbTransaction, AnswerToKeep, CancellationToken)"/>
    public Task<IAsyncDisposable> KeepAsync(DbTransaction transaction, AnswerToKeep answer, TimeSpan idleLimit, CancellationToken cancellationToken = default) =>
        KeepCoreAsync(transaction, answer, IdleLimit.Checked(idleLimit), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return AskAsync(answer.Name, async session => await FindRowAsync(session, _database.Answers.Keep, Values(answer), cancellationToken).ConfigureAwait(false) is not null, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return AskAsync(name, session => FindCoreAsync(session, name, cancellationToken), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord> BeginAsync(LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return AskAsync(name, async session =>
        {
            while (true)
            {
                if (await FindRowAsync(session, _database.Answers.Begin, Values(name, token, request, keepFor), cancellationToken).ConfigureAwait(false) is not null)
                    return new AnswerRecord(token, request, Answer: null);

                // If the record has ended since, this request can begin after all.
                if (await FindCoreAsync(session, name, cancellationToken).ConfigureAwait(false) is { } record)
                    return record;
            }
        }, cancellationToken);
    }

    /// <summary>Removes the records that have ended, 1,000 a statement. It skips those that a transaction has locked.</summary>
    /// <param name="cancellationToken">Cancels the call. Records that were removed stay removed.</param>
    /// <returns>The number of removed records.</returns>
    /// <exception cref="InvalidOperationException">The table is missing or is another table, or the dialect does not fit the database.</exception>
    /// <exception cref="DbException">The database refused, for example because its user may not delete.</exception>
    public Task<long> RemoveOldRowsAsync(CancellationToken cancellationToken = default) =>
        WithConnectionAsync(connection => OldRows.RemoveAsync(connection, _table, "ends_at", TimeSpan.Zero, cancellationToken), cancellationToken);

    private Task<IAsyncDisposable> KeepCoreAsync(DbTransaction transaction, AnswerToKeep answer, TimeSpan? idleLimit, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(answer);
        var open = LocalTransaction.Find(transaction)
            ?? throw new ArgumentException($"The transaction that is to have the answer of '{answer.Name}' has ended, or its connection is not open.", nameof(transaction));
        var keep = _table.Fill(_database.InTransaction(_database.Answers.Keep));
        return open.RunOrDoomAsync(_table, idleLimit, async () =>
        {
            if (await _table.UseAsync(open, () => open.FindAsync(keep, Values(answer), cancellationToken), cancellationToken).ConfigureAwait(false) is null)
                throw new LockLostException(answer.Name, $"The answer of '{answer.Name}' was refused: according to table '{Table}', a request with a later token than {answer.Token} has begun.");
        }, cancellationToken);
    }

    private async Task<AnswerRecord?> FindCoreAsync(SqlSession session, LockName name, CancellationToken cancellationToken) =>
        await FindRowAsync(session, _database.FindAnswer, [new("@name", _table.Key(name))], cancellationToken).ConfigureAwait(false) is { } row
            ? new AnswerRecord(new FencingToken((long)row[0]), (byte[])row[1], row[2] is byte[] answer ? answer : default(ReadOnlyMemory<byte>?))
            : null;

    private Task<object[]?> FindRowAsync(SqlSession session, string statements, SqlValue[] values, CancellationToken cancellationToken) =>
        session.FindAsync(_table.Fill(_database.Alone(statements)), values, cancellationToken);

    private SqlValue[] Values(AnswerToKeep answer) => [.. Values(answer.Name, answer.Token, answer.Request, answer.KeepFor), new("@answer", answer.Answer.ToArray())];

    private SqlValue[] Values(LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor) =>
        [new("@name", _table.Key(name)), new("@token", token.Value), new("@request", request.ToArray()), SqlValue.Milliseconds(keepFor)];

    private async ValueTask<T> AskAsync<T>(LockName name, Func<SqlSession, Task<T>> ask, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await WithConnectionAsync(connection =>
                {
                    var session = new SqlSession(connection);
                    return _table.UseAsync(session, () => ask(session), cancellationToken);
                }, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (SqlSession.IsUnavailable(failure))
            {
                if (attempt == Attempts || failure is not DbException error || !_database.IsConflict(error))
                    throw new LockUnavailableException(name, $"The answer of '{name}' could not be read or stored: {failure.Message}", failure);
            }
        }
    }

    private async Task<T> WithConnectionAsync<T>(Func<DbConnection, Task<T>> use, CancellationToken cancellationToken)
    {
        if (_source is null)
            return await use(_borrowed!).ConfigureAwait(false);

        // A record must be committed at once. In a scope around the request, that commit would also commit the application's writes.
        using var alone = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        var connection = await _source.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
            return await use(connection).ConfigureAwait(false);
    }
}
