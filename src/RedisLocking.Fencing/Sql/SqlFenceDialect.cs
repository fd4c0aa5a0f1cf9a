using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// Provides the database-specific SQL for <see cref="SqlFence"/> and <see cref="SqlAnswerStore"/>. Four dialects are built in. To fence another database,
/// create an instance with its statements. In each statement, <c>{table}</c> is the placeholder for the fence table.
/// </summary>
public sealed record SqlFenceDialect
{
    /// <summary>The placeholder for the fence table in the statements: <c>{table}</c>.</summary>
    public const string TablePlaceholder = "{table}";

    /// <summary>Gets the dialect for PostgreSQL 10 and later.</summary>
    public static SqlFenceDialect PostgreSql { get; } = Create(SqlDatabase.PostgreSql);

    /// <summary>Gets the dialect for MySQL 8 and MariaDB 10.6 and later, with MySqlConnector or MySql.Data.</summary>
    public static SqlFenceDialect MySql { get; } = Create(SqlDatabase.MySql);

    /// <summary>Gets the dialect for SQLite 3.35 and later, with Microsoft.Data.Sqlite.</summary>
    public static SqlFenceDialect Sqlite { get; } = Create(SqlDatabase.Sqlite);

    /// <summary>Gets the dialect for SQL Server 2016 and later and Azure SQL, with Microsoft.Data.SqlClient.</summary>
    public static SqlFenceDialect SqlServer { get; } = Create(SqlDatabase.SqlServer);

    /// <summary>
    /// Gets the SQL that checks a lease and locks the row of the resource until the transaction ends. The lease passes if the row is missing, has a smaller
    /// token, or has the same token and lease ID. Both values are then written to the row. The first result set must have a row if the lease passed, and no
    /// row if it was rejected.
    /// </summary>
    /// <value>
    /// One or more statements with the parameters <c>@resource</c> (text), <c>@token</c> (64-bit integer) and <c>@lease_id</c> (text). The row must
    /// be locked before it is compared, even if another transaction is inserting it at the same time.
    /// </value>
    public required string Guard { get; init; }

    /// <summary>Gets the SQL that creates the fence table if it doesn't exist.</summary>
    /// <value>Statements without parameters. They must be safe to run again, even from multiple application instances concurrently.</value>
    public required string CreateTable { get; init; }

    /// <summary>
    /// Gets the SQL that aborts the whole transaction, so that it commits nothing even after a rollback to a savepoint. If the transaction still accepts a
    /// statement afterward, the connection is closed. This SQL is ignored with a PostgreSQL, MySQL or SQLite driver, for which the fence has a built-in
    /// method.
    /// </summary>
    /// <value>The default is null, which rolls back the transaction. That is sufficient if the driver then rejects further commands in it.</value>
    public string? Doom { get; init; }

    /// <summary>Gets a function that returns whether an error means that the fence table is missing or has the wrong structure.</summary>
    /// <value>The default always returns false, so that callers receive the original database error.</value>
    public Func<DbException, bool> IsNoFenceTable { get; init; } = static _ => false;

    private static SqlFenceDialect Create(SqlDatabase database) => new()
    {
        Guard = database.Guard,
        CreateTable = database.ReadScript(SqlFence.DefaultTable),
        Doom = database.AbortStatement,
        IsNoFenceTable = database.IsMissingOrInvalidTable,
    };
}
