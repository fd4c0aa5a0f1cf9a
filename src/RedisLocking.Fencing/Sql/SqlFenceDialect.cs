using System.Data.Common;
using RedisLocking.Sql;

namespace RedisLocking;

/// <summary>
/// The SQL of a database for <see cref="SqlFence"/> and <see cref="SqlAnswerStore"/>. Four are built in. For a fence in another database, set its
/// statements here. In all of them, <c>{table}</c> stands for the fence table.
/// </summary>
public sealed record SqlFenceDialect
{
    /// <summary>The placeholder for the fence table in the statements: <c>{table}</c>.</summary>
    public const string TablePlaceholder = "{table}";

    /// <summary>PostgreSQL 10 and later.</summary>
    public static SqlFenceDialect PostgreSql { get; } = Of(SqlDatabase.PostgreSql);

    /// <summary>MySQL 8 and MariaDB 10.6 and later, with MySqlConnector or MySql.Data.</summary>
    public static SqlFenceDialect MySql { get; } = Of(SqlDatabase.MySql);

    /// <summary>SQLite 3.35 and later, with Microsoft.Data.Sqlite.</summary>
    public static SqlFenceDialect Sqlite { get; } = Of(SqlDatabase.Sqlite);

    /// <summary>SQL Server 2016 and later, and Azure SQL, with Microsoft.Data.SqlClient.</summary>
    public static SqlFenceDialect SqlServer { get; } = Of(SqlDatabase.SqlServer);

    /// <summary>
    /// Locks the row of the resource until the transaction ends. The lease passes if the row is missing, has a smaller token, or has the same token
    /// and lease id. The row then gets both values. The first result has a row if the lease passed, and no row if it was refused.
    /// </summary>
    /// <value>
    /// One or more statements with the parameters <c>@resource</c> (text), <c>@token</c> (64-bit integer) and <c>@lease_id</c> (text). The row must
    /// be locked before it is compared, even if another transaction is inserting it at the same time.
    /// </value>
    public required string Guard { get; init; }

    /// <summary>Creates the fence table if it is missing.</summary>
    /// <value>Statements without parameters. They may run again, also on several servers at the same time.</value>
    public required string CreateTable { get; init; }

    /// <summary>
    /// Statements that make the whole transaction fail, so that it commits nothing, even after a rollback to a savepoint. If it still accepts a
    /// statement, the connection is closed. With a driver for PostgreSQL, MySQL or SQLite, the fence knows how to do this, and ignores them.
    /// </summary>
    /// <value>Default: null, which rolls back the transaction. This is enough if the driver then refuses further commands on it.</value>
    public string? Doom { get; init; }

    /// <summary>Whether an error means that the fence table is missing or is not a fence table.</summary>
    /// <value>Default: never, so that callers get the database's own error.</value>
    public Func<DbException, bool> IsNoFenceTable { get; init; } = static _ => false;

    private static SqlFenceDialect Of(SqlDatabase database) => new()
    {
        Guard = database.Guard,
        CreateTable = database.ReadScript(SqlFence.DefaultTable),
        Doom = database.Doom,
        IsNoFenceTable = database.IsOtherTable,
    };
}
