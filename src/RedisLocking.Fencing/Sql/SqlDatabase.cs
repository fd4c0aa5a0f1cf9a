using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>What differs between the built-in databases. In statements, <c>{table}</c> stands for the table.</summary>
internal abstract class SqlDatabase
{
    /// <summary>Returns a row if the lease is the latest that has claimed its lock. It locks nothing.</summary>
    public const string FindClaim = $"SELECT token FROM {{table}} WHERE {IsClaimed}";

    protected const string IsClaimed = "resource = @resource AND token = @token AND lease_id = @lease_id", IsLater = "resource = @resource AND token > @token";

    /// <summary>The rows that one statement removes. SQL Server locks the whole table from 5,000 on.</summary>
    protected const string BatchSize = "1000";

    public static SqlDatabase PostgreSql { get; } = new PostgreSqlDatabase();

    public static SqlDatabase MySql { get; } = new MySqlDatabase();

    public static SqlDatabase Sqlite { get; } = new SqliteDatabase();

    public static SqlDatabase SqlServer { get; } = new SqlServerDatabase();

    /// <summary>Its member of <see cref="SqlFenceDialect"/>.</summary>
    public abstract string Name { get; }

    /// <inheritdoc cref="SqlFenceDialect.Guard"/>
    public abstract string Guard { get; }

    /// <inheritdoc cref="SqlFenceDialect.Doom"/>
    public abstract string? Doom { get; }

    /// <summary>
    /// Like <see cref="FindClaim"/>, and makes the next claim wait for the transaction. The lock is shared, because a holder can have several
    /// transactions at once. SQLite needs none, because it has one writer.
    /// </summary>
    public virtual string ShareRow => FindClaim;

    /// <summary>
    /// Like <see cref="ShareRow"/>, and updates the row, so that <see cref="Guard"/> fails in a snapshot that is older than the commit. SQLite needs
    /// no update, because it rejects every write from an outdated snapshot.
    /// </summary>
    public virtual string TouchRow => ShareRow;

    /// <summary>Returns a row if a later lease has claimed the lock. A query that locks nothing would fix MySQL's snapshot before the claim.</summary>
    public string ShareLaterRow => ShareRow.Replace(IsClaimed, IsLater, StringComparison.Ordinal);

    /// <summary>The same, but it waits for no transaction.</summary>
    public virtual string FindLaterRow => $"SELECT token FROM {{table}} WHERE {IsLater}";

    /// <summary>Returns whether the session <c>@session</c> exists, and whether its transaction has written this table. Null if it cannot be asked.</summary>
    public virtual string? DescribeSession => null;

    public abstract AnswerStatements Answers { get; }

    /// <summary>Reads the record <c>@name</c>, unless it has ended.</summary>
    public string FindAnswer => $"SELECT token, request, answer FROM {{table}} WHERE name = @name AND ends_at > {Now}";

    /// <summary>An expression for the server's time.</summary>
    public abstract string Now { get; }

    /// <summary>An expression for the server's time plus <c>@milliseconds</c>, which may be negative.</summary>
    public abstract string Later { get; }

    /// <summary>Returns a row if the table is of the right kind. Null if the statements fail on a wrong table anyway.</summary>
    public virtual string? TableCheck => null;

    /// <summary>The database whose guard the dialect has. Null if the application has written its own.</summary>
    public static SqlDatabase? Of(SqlFenceDialect dialect) =>
        Array.Find([PostgreSql, MySql, Sqlite, SqlServer], database => string.Equals(database.Guard, dialect.Guard, StringComparison.Ordinal));

    /// <summary>The database of a known driver. Profilers wrap connections and commands, but not parameters.</summary>
    public static SqlDatabase? Of(DbConnection connection)
    {
        using var command = connection.CreateCommand();
        return Of(command.CreateParameter());
    }

    /// <inheritdoc cref="Of(DbConnection)"/>
    public static SqlDatabase? Of(DbParameter parameter) => parameter.GetType().Namespace switch
    {
        "Npgsql" => PostgreSql,
        "MySqlConnector" or "MySql.Data.MySqlClient" => MySql,
        "Microsoft.Data.Sqlite" => Sqlite,
        "Microsoft.Data.SqlClient" or "System.Data.SqlClient" => SqlServer,
        _ => null,
    };

    /// <summary>The script that creates a table. It is also a file of the package.</summary>
    public string ReadScript(string table)
    {
        using var script = typeof(SqlDatabase).Assembly.GetManifestResourceStream($"{Name}/{table}.sql")!;
        using var reader = new StreamReader(script);
        return reader.ReadToEnd().Replace(table, SqlFenceDialect.TablePlaceholder, StringComparison.Ordinal);
    }

    /// <summary>Whether the error means that the table is missing, or has other columns or another key.</summary>
    public abstract bool IsOtherTable(DbException failure);

    /// <summary>Whether the server has rolled back a statement because of a concurrent one, so that it can be sent again.</summary>
    public virtual bool IsConflict(DbException failure) => false;

    /// <summary>Whether the error comes from <see cref="InTransaction"/>.</summary>
    public virtual bool IsOutsideOfTransaction(DbException failure) => false;

    /// <summary>The value of the key column for an escaped name. Different names get different keys.</summary>
    public virtual object Key(string name) => name;

    /// <summary>The size that a parameter with this value declares. Null leaves it to the driver.</summary>
    public virtual int? ParameterSize(object value) => null;

    /// <summary>The statements, for a connection without a transaction.</summary>
    public virtual string Alone(string statements) => statements;

    /// <summary>The statements, made to fail outside of a transaction if the driver does not notice its end.</summary>
    public virtual string InTransaction(string statements) => statements;

    /// <summary>Runs statements for each claim. Returns the claims for which they have returned no row.</summary>
    public virtual async Task<List<FenceClaim>> FindMissingAsync(
        SqlSession session, string statements, SqlTable table, FenceClaim[] claims, CancellationToken cancellationToken)
    {
        List<FenceClaim> missing = [];
        foreach (var claim in claims)
        {
            if (await session.FindAsync(table.Fill(statements), claim.Values(table), cancellationToken).ConfigureAwait(false) is null)
                missing.Add(claim);
        }

        return missing;
    }

    /// <summary>Guards the transaction. Returns the first claim that was refused.</summary>
    public virtual async Task<FenceClaim?> GuardAsync(
        FencedTransaction transaction, SqlTable table, FenceClaim[] claims, CancellationToken cancellationToken) =>
        (await FindMissingAsync(transaction, Guard, table, claims, cancellationToken).ConfigureAwait(false)).FirstOrDefault();

    /// <summary>Rolls back, and leaves the connection in a state in which the owner of the transaction can write nothing.</summary>
    public abstract Task DoomAsync(LocalTransaction transaction);

    /// <summary>Lets the server end the transaction if it is idle for too long, from the next statement on. A stricter limit stays.</summary>
    /// <returns>The statement that removes the limit, or null if none is needed.</returns>
    public virtual Task<string?> LimitIdleTimeAsync(SqlSession session, TimeSpan limit, CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>Selects the first keys of the rows that meet the condition, without waiting for a lock.</summary>
    public virtual string SelectBatch(string key, string condition) => $"SELECT {key} FROM {{table}} WHERE {condition} ORDER BY {key} LIMIT {BatchSize}";

    /// <summary>Deletes the rows that meet the condition, except those that a transaction has locked.</summary>
    public abstract string DeleteUnlocked(string key, string condition);
}
