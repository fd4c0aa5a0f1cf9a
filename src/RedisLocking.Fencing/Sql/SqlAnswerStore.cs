using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// Stores the answers of idempotent requests in PostgreSQL. An endpoint can write its answer in the transaction of its data.
/// Then either both exist or neither, even if the process dies. Register it as <see cref="IAnswerStore"/>.
/// </summary>
/// <remarks>Rows whose <c>ends_at</c> has passed are not used. Delete them from time to time.</remarks>
[SuppressMessage("Security", "CA2100", Justification = "The statements are constants, and the table's name is checked. Values are parameters.")]
public sealed class SqlAnswerStore : IAnswerStore
{
    /// <summary>The table used when none is named: <c>idempotent_answers</c>.</summary>
    public const string DefaultTable = "idempotent_answers";

    private readonly DbDataSource _database;

    /// <summary>Creates a store. This sends nothing to the database.</summary>
    /// <param name="database">The application's database.</param>
    /// <param name="table"><c>table</c> or <c>schema.table</c>, which is put into statements without quotes.</param>
    /// <exception cref="ArgumentException"><paramref name="table"/> is no such name.</exception>
    public SqlAnswerStore(DbDataSource database, string table = DefaultTable)
    {
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(table);
        _database = database;
        Table = FenceTable.Checked(table);
        CreateTableScript = PostgreSqlAnswers.CreateTable.Replace(DefaultTable, Table, StringComparison.Ordinal);
    }

    /// <summary>The table of the answers.</summary>
    public string Table { get; }

    /// <summary>Creates the table if it is missing, for applications whose migrations another tool runs.</summary>
    public string CreateTableScript { get; }

    /// <summary>Creates the table if it is missing. It can run at every start, on several servers at once.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="DbException">The database refused, for example because its user may not create tables.</exception>
    public async Task EnsureTableAsync(CancellationToken cancellationToken = default)
    {
        var command = _database.CreateCommand(CreateTableScript);
        await using (command.ConfigureAwait(false))
            await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes the answer in the transaction of the data. Commit it afterwards.</summary>
    /// <param name="transaction">The open transaction, in the database of this store.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">A later request with the same key has begun.</exception>
    /// <exception cref="ArgumentException">The transaction has ended, or its connection is not open.</exception>
    /// <exception cref="InvalidOperationException">The table is missing, or is another table.</exception>
    /// <exception cref="DbException">The database's own error.</exception>
    /// <remarks>If this method throws, the transaction can commit nothing any more.</remarks>
    public async Task KeepAsync(DbTransaction transaction, AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(answer);
        var open = LocalTransaction.Find(transaction)
            ?? throw new ArgumentException($"The transaction that is to have the answer of '{answer.Name}' has ended, or its connection is not open.", nameof(transaction));
        try
        {
            if (await KeepAsync(open.CreateCommand(ForTable(PostgreSqlAnswers.Keep)), answer, cancellationToken).ConfigureAwait(false))
                return;
            throw new LockLostException(answer.Name, $"The answer of '{answer.Name}' was refused: according to table '{Table}', a request with a later token than {answer.Token} has begun.");
        }
        catch (Exception failure)
        {
            await open.DoomAsync(SqlFenceDialect.PostgreSql.Doom).ConfigureAwait(false);
            if (failure is DbException other && PostgreSqlAnswers.IsOtherTable(other))
                throw OtherTable(other);
            throw;
        }
    }

    /// <inheritdoc/>
    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return OrUnavailableAsync(answer.Name, () => KeepAsync(_database.CreateCommand(ForTable(PostgreSqlAnswers.Keep)), answer, cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return OrUnavailableAsync(name, () => FindCoreAsync(name, cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord> BeginAsync(LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return OrUnavailableAsync(name, async () =>
        {
            while (true)
            {
                var begin = _database.CreateCommand(ForTable(PostgreSqlAnswers.Begin));
                await using (begin.ConfigureAwait(false))
                {
                    Add(begin, name, token, request, keepFor);
                    if (await begin.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is not null)
                        return new AnswerRecord(token, request, Answer: null);
                }

                // If the record has ended since, this request can begin after all.
                if (await FindCoreAsync(name, cancellationToken).ConfigureAwait(false) is { } record)
                    return record;
            }
        });
    }

    private static async Task<bool> KeepAsync(DbCommand keep, AnswerToKeep answer, CancellationToken cancellationToken)
    {
        await using (keep.ConfigureAwait(false))
        {
            Add(keep, answer.Name, answer.Token, answer.Request, answer.KeepFor);
            FencedTransaction.Add(keep, "@answer", DbType.Binary, answer.Answer.ToArray());
            return await keep.ExecuteScalarAsync(cancellationToken).ConfigureAwait(false) is not null;
        }
    }

    private static void Add(DbCommand command, LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor)
    {
        FencedTransaction.Add(command, "@name", DbType.String, FenceTable.Resource(name));
        FencedTransaction.Add(command, "@token", DbType.Int64, token.Value);
        FencedTransaction.Add(command, "@request", DbType.Binary, request.ToArray());
        FencedTransaction.Add(command, "@seconds", DbType.Double, keepFor.TotalSeconds);
    }

    private async Task<AnswerRecord?> FindCoreAsync(LockName name, CancellationToken cancellationToken)
    {
        var find = _database.CreateCommand(ForTable(PostgreSqlAnswers.Find));
        await using (find.ConfigureAwait(false))
        {
            FencedTransaction.Add(find, "@name", DbType.String, FenceTable.Resource(name));
            var reader = await find.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
            await using (reader.ConfigureAwait(false))
            {
                return await reader.ReadAsync(cancellationToken).ConfigureAwait(false)
                    ? new AnswerRecord(new FencingToken(reader.GetInt64(0)), (byte[])reader[1], reader[2] is byte[] answer ? answer : default(ReadOnlyMemory<byte>?))
                    : null;
            }
        }
    }

    private async ValueTask<T> OrUnavailableAsync<T>(LockName name, Func<Task<T>> ask)
    {
        try
        {
            return await ask().ConfigureAwait(false);
        }
        catch (DbException failure) when (PostgreSqlAnswers.IsOtherTable(failure))
        {
            throw OtherTable(failure);
        }
        catch (Exception failure) when (failure is DbException or SocketException)
        {
            // Npgsql does not wrap the failure to resolve the name of the server.
            throw new LockUnavailableException(name, $"The answer of '{name}' could not be read or stored: {failure.Message}", failure);
        }
    }

    private InvalidOperationException OtherTable(DbException failure) => new(
        $"'{Table}' is not a table of answers in this database: create it with {nameof(SqlAnswerStore)}.{nameof(EnsureTableAsync)}, or run {nameof(CreateTableScript)} among your migrations.", failure);

    private string ForTable(string statement) => statement.Replace(SqlFenceDialect.TablePlaceholder, Table, StringComparison.Ordinal);
}
