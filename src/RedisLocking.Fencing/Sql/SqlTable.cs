using System.Collections.Concurrent;
using System.Data.Common;
using System.Text.RegularExpressions;

namespace RedisLocking.Sql;

/// <summary>A fence table or a table of answers: its name, its keys, and the errors of a wrong set-up.</summary>
internal sealed partial class SqlTable
{
    private readonly ConcurrentDictionary<(string Server, string Database), bool> _checked = [];
    private readonly string _kind;
    private readonly string _owner;

    /// <param name="table">Statements contain it unquoted, so it must be a plain name.</param>
    /// <param name="dialect">The dialect.</param>
    /// <param name="keyColumn">The primary key.</param>
    /// <param name="kind">What messages call such a table.</param>
    /// <param name="owner">The class that creates it.</param>
    public SqlTable(string table, SqlFenceDialect dialect, string keyColumn, string kind, string owner)
    {
        ArgumentNullException.ThrowIfNull(table);
        if (!TableName().IsMatch(table))
        {
            throw new ArgumentException(
                $"A {kind} is named 'table' or 'schema.table', each of letters (a to z), digits and underscores, 63 at most, not beginning with a digit.", nameof(table));
        }

        (Name, Dialect, Database, KeyColumn) = (table, dialect, SqlDatabase.Of(dialect), keyColumn);
        (_kind, _owner) = (kind, owner);
    }

    public string Name { get; }

    public SqlFenceDialect Dialect { get; }

    /// <summary>Null if the application has written the dialect.</summary>
    public SqlDatabase? Database { get; }

    public string KeyColumn { get; }

    private string Remedy => $"Create it with {_owner}.{nameof(SqlFence.EnsureTableAsync)}, or run {nameof(SqlFence.CreateTableScript)} among your migrations.";

    public string Fill(string statement) => statement.Replace(SqlFenceDialect.TablePlaceholder, Name, StringComparison.Ordinal);

    /// <summary>
    /// The name of the lock in the table. It is the same text, so that people can find it. PostgreSQL's text type accepts all characters except
    /// U+0000, which is escaped. The backslash is escaped too, because otherwise two names could become one.
    /// </summary>
    public object Key(LockName name)
    {
        var escaped = name.Value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\0", "\\0", StringComparison.Ordinal);
        return Database?.Key(escaped) ?? escaped;
    }

    /// <summary>Creates the table if it is missing.</summary>
    public async Task EnsureAsync(DbConnection connection, string script, CancellationToken cancellationToken)
    {
        try
        {
            await new SqlSession(connection).ExecuteAsync(script, [], cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (FindOtherDatabase(connection, failure) is { } actual)
        {
            throw new InvalidOperationException(DoesNotFit(actual), failure);
        }
    }

    /// <summary>Runs statements on the table, and replaces the errors of a wrong set-up with ones that name the remedy.</summary>
    public async Task<T> UseAsync<T>(SqlSession session, Func<Task<T>> use, CancellationToken cancellationToken)
    {
        try
        {
            var result = await use().ConfigureAwait(false);
            await CheckOnceAsync(session, cancellationToken).ConfigureAwait(false);
            return result;
        }
        catch (Exception failure) when (FindOtherDatabase(session.Connection, failure) is { } actual)
        {
            throw new InvalidOperationException(DoesNotFit(actual), failure);
        }
        catch (DbException failure) when (Dialect.IsNoFenceTable(failure))
        {
            throw new InvalidOperationException($"'{Name}' is not a {_kind} of this database. {Remedy}", failure);
        }
        catch (DbException failure) when (Database?.IsOutsideOfTransaction(failure) == true)
        {
            throw new ArgumentException($"The transaction that is to write to '{Name}' has ended.", failure);
        }
    }

    // Only a failure is explained, because a dialect may work on a database that it was not written for.
    private SqlDatabase? FindOtherDatabase(DbConnection connection, Exception failure) =>
        failure is not OperationCanceledException && Database is not null && SqlDatabase.Of(connection) is { } actual && actual != Database ? actual : null;

    private string DoesNotFit(SqlDatabase actual) =>
        $"This {_owner} has the dialect {Database!.Name}, which does not fit its connection. Create it with 'dialect: {nameof(SqlFenceDialect)}.{actual.Name}'.";

    private async Task CheckOnceAsync(SqlSession session, CancellationToken cancellationToken)
    {
        if (Database?.TableCheck is not { } check)
            return;
        var place = (session.Connection.DataSource, session.Connection.Database);
        if (_checked.ContainsKey(place))
            return;

        var dot = Name.IndexOf('.', StringComparison.Ordinal);
        SqlValue[] values = [new("@schema", Name[..Math.Max(dot, 0)]), new("@table", Name[(dot + 1)..]), new("@key", KeyColumn)];
        if (await session.FindAsync(check, values, cancellationToken).ConfigureAwait(false) is null)
            throw new InvalidOperationException($"'{Name}' is not a {_kind}: it needs the engine InnoDB, and '{KeyColumn} varbinary(2048)' as its primary key. Drop it. {Remedy}");
        _checked[place] = true;
    }

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]{0,62}(\.[A-Za-z_][A-Za-z0-9_]{0,62})?\z", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex TableName();
}
