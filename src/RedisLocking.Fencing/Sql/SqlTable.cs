using System.Collections.Concurrent;
using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>
/// Represents a fence table or a response table. It inserts the table name into statements, converts lock names to keys, and translates database errors
/// that indicate a misconfiguration.
/// </summary>
internal sealed class SqlTable
{
    private readonly ConcurrentDictionary<(string Server, string Database), bool> _verifiedDatabases = [];
    private readonly ConcurrentDictionary<string, string> _statements = new(StringComparer.Ordinal);
    private readonly TableName _name;
    private readonly string _kind;
    private readonly string _remedy;
    private Location? _lastLocation;

    private SqlTable(TableName name, SqlFenceDialect dialect, string keyColumn, string kind, string remedy)
    {
        Dialect = dialect;
        Database = SqlDatabase.Find(dialect);
        KeyColumn = keyColumn;
        _name = name;
        _kind = kind;
        _remedy = remedy;
    }

    public string Name => _name.Delimited;

    public string UnquotedName => _name.Table;

    public SqlFenceDialect Dialect { get; }

    /// <summary>Gets the built-in database, or null for a custom dialect.</summary>
    public SqlDatabase? Database { get; }

    public string KeyColumn { get; }

    /// <summary>Gets a string that identifies the table within a database, even if its name is quoted or includes the default schema.</summary>
    public string Identity
    {
        get
        {
            var isDefaultSchema = _name.Schema is "public" or "dbo";
            var schema = isDefaultSchema ? "" : _name.Schema;
            return $"{schema}\n{_name.Table}";
        }
    }

    public static SqlTable ForFences(TableName name, SqlFenceDialect dialect, string? remedy = null) =>
        new(name, dialect, keyColumn: "resource", kind: "fence table", remedy ?? GetDefaultRemedy(nameof(SqlFence)));

    public static SqlTable ForResponses(TableName name, SqlFenceDialect dialect, string? remedy = null) =>
        new(name, dialect, keyColumn: "name", kind: "response table", remedy ?? GetDefaultRemedy(nameof(SqlAnswerStore)));

    /// <summary>Returns a string that identifies the table among all databases. The connection must be open.</summary>
    public string GetLocation(DbConnection connection)
    {
        // The result is cached, because each check needs it for each lock.
        var server = connection.DataSource;
        var database = connection.Database;
        var location = _lastLocation;
        if (location is null || location.Server != server || location.Database != database)
        {
            location = new Location(server, database, $"{server}\n{database}\n{Identity}");
            _lastLocation = location;
        }

        return location.Text;
    }

    /// <summary>Replaces the table placeholder in a statement, including where it appears in a string literal.</summary>
    public string Fill(string statement) => statement
        .Replace($"'{SqlFenceDialect.TablePlaceholder}'", $"'{Name.Replace("'", "''", StringComparison.Ordinal)}'", StringComparison.Ordinal)
        .Replace(SqlFenceDialect.TablePlaceholder, Name, StringComparison.Ordinal);

    /// <summary>Returns the cached result of <see cref="Fill"/>. The statement must not contain any values.</summary>
    public string GetStatement(string statement) => _statements.GetOrAdd(statement, static (statement, table) => table.Fill(statement), this);

    /// <summary>
    /// Returns the key of a lock in the table. It's the lock name itself, so that operators can find the row. U+0000 is escaped, because PostgreSQL's text
    /// type doesn't accept it. The backslash is also escaped, because two names could otherwise map to the same key. The database can adapt the result: SQL
    /// Server replaces the end of a long name with a hash, and MySQL uses the UTF-8 bytes.
    /// </summary>
    public object GetKey(LockName name)
    {
        var escaped = name.Value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\0", "\\0", StringComparison.Ordinal);
        return Database?.GetKey(escaped) ?? escaped;
    }

    /// <summary>Creates the table if it is missing.</summary>
    public async Task<int> EnsureAsync(DbConnection connection, string script, CancellationToken cancellationToken)
    {
        try
        {
            return await new SqlSession(connection).ExecuteAsync(script, [], cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (FindMismatchedDatabase(connection, failure) is { } actual)
        {
            throw new InvalidOperationException(DescribeDialectMismatch(actual), failure);
        }
    }

    /// <summary>Runs statements on the table, and replaces errors that indicate a misconfiguration with exceptions that explain the remedy.</summary>
    public async Task<T> UseAsync<T>(SqlSession session, Func<Task<T>> use, CancellationToken cancellationToken)
    {
        try
        {
            var result = await use().ConfigureAwait(false);
            await VerifyStructureOnceAsync(session, cancellationToken).ConfigureAwait(false);
            return result;
        }
        catch (DbException failure) when (cancellationToken.IsCancellationRequested)
        {
            // MySql.Data and SqlClient report a cancellation as a database error.
            throw new OperationCanceledException($"The statement on '{Name}' was canceled.", failure, cancellationToken);
        }
        catch (Exception failure) when (FindMismatchedDatabase(session.Connection, failure) is { } actual)
        {
            throw new InvalidOperationException(DescribeDialectMismatch(actual), failure);
        }
        catch (DbException failure) when (Dialect.IsNoFenceTable(failure))
        {
            throw new InvalidOperationException($"'{Name}' is not a {_kind} of this database. {_remedy}", failure);
        }
        catch (DbException failure) when (Database?.IsOutsideOfTransaction(failure) == true)
        {
#pragma warning disable CA2208, MA0015 // It is the parameter of the public method.
            throw new ArgumentException($"Cannot write to '{Name}' because the transaction has already completed.", "transaction", failure);
#pragma warning restore CA2208, MA0015
        }
    }

    private static string GetDefaultRemedy(string owner) =>
        $"Create it with {owner}.{nameof(SqlFence.EnsureTableAsync)}, or run {nameof(SqlFence.CreateTableScript)} as part of your migrations.";

    // Returns the connection's database if it differs from the dialect's. This is checked only after a failure, because a dialect can work on a database that
    // it wasn't written for.
    private SqlDatabase? FindMismatchedDatabase(DbConnection connection, Exception failure)
    {
        if (failure is OperationCanceledException || Database is null)
            return null;

        var actual = SqlDatabase.Find(connection);
        return actual == Database ? null : actual;
    }

    private string DescribeDialectMismatch(SqlDatabase actual) =>
        $"The dialect for '{Name}' is {Database!.Name}, which does not match the connection. Pass 'dialect: {nameof(SqlFenceDialect)}.{actual.Name}'.";

    // Throws if the table has the wrong structure. After the check has passed for a database, it isn't repeated.
    private async Task VerifyStructureOnceAsync(SqlSession session, CancellationToken cancellationToken)
    {
        if (Database?.TableCheck is not { } check)
            return;
        var location = (session.Connection.DataSource, session.Connection.Database);
        if (_verifiedDatabases.ContainsKey(location))
            return;

        SqlValue[] values = [new("@schema", _name.Schema), new("@table", _name.Table), new("@key", KeyColumn)];
        var row = await session.FindAsync(check, values, cancellationToken).ConfigureAwait(false);
        if (row is null)
        {
            throw new InvalidOperationException(
                $"'{Name}' is not a {_kind}: it must use the InnoDB engine and have '{KeyColumn} varbinary(2048)' as its primary key. "
                + $"Drop the table. {_remedy}");
        }

        _verifiedDatabases[location] = true;
    }

    private sealed record Location(string Server, string Database, string Text);
}
