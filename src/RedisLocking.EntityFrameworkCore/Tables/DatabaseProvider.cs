using System.Data;
using RedisLocking.EntityFrameworkCore.Configuration;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>What differs between the providers of EF. The types are those of the scripts in RedisLocking.Fencing.</summary>
internal sealed record DatabaseProvider(SqlFenceDialect Dialect, ColumnTypes Types)
{
    private static readonly DatabaseProvider PostgreSql = new(SqlFenceDialect.PostgreSql, new("text", "bigint", "text", "timestamp with time zone", "bytea", "bytea")
    {
        KeyCollation = "C",
        GuardedAtDefault = "now()",
        PrimaryKeySuffix = "_pkey",
    })
    {
        FindObstacles = "SELECT current_setting('transaction_read_only') = 'on', to_regclass('{table}') IS NULL, pg_backend_pid()::bigint",
        BeginWithDefaults = "COMMIT; BEGIN",
        CommitsInCommand = true,
        MakeReadOnly = "SET TRANSACTION READ ONLY",
        SnapshotLevels = [IsolationLevel.RepeatableRead, IsolationLevel.Serializable, IsolationLevel.Snapshot],
    };

    private static readonly DatabaseProvider MySql = new(SqlFenceDialect.MySql, new("varbinary(2048)", "bigint", "blob", "datetime(6)", "blob", "longblob") { HasBinaryNames = true })
    {
        Probe = "SAVEPOINT fenced_probe; RELEASE SAVEPOINT fenced_probe",
        HasSessionIdleLimit = true,
        EndsTransactionsUnnoticed = true,
        MakeReadOnly = "ROLLBACK; START TRANSACTION READ ONLY",
        SnapshotLevels = [IsolationLevel.Unspecified, IsolationLevel.RepeatableRead, IsolationLevel.Snapshot],
    };

    private static readonly DatabaseProvider Sqlite = new(SqlFenceDialect.Sqlite, new("TEXT", "INTEGER", "TEXT", "TEXT", "BLOB", "BLOB"))
    {
        IsolationLevel = IsolationLevel.Serializable,
        JoinsScopes = false,
        HasOneWriter = true,
        Restart = "BEGIN",
    };

    private static readonly DatabaseProvider SqlServer = new(SqlFenceDialect.SqlServer, new("nvarchar(450)", "bigint", "nvarchar(max)", "datetime2", "varbinary(max)", "varbinary(max)")
    {
        KeyCollation = "Latin1_General_100_BIN2",
        LeaseIdCollation = "Latin1_General_100_BIN2",
    })
    {
        Probe = "SAVE TRANSACTION fenced_probe",
        ReleasesSavepoints = false,
        SnapshotLevels = [IsolationLevel.Snapshot],
    };

    /// <summary>The level of a fenced handler. With a snapshot, the guard of a nested request could not show what earlier holders committed.</summary>
    public IsolationLevel IsolationLevel { get; init; } = IsolationLevel.ReadCommitted;

    /// <summary>Fails outside of a transaction. Null if the database or its driver refuses all statements after a rollback of its own.</summary>
    public string? Probe { get; init; }

    /// <summary>Fails inside a transaction. For a database that has no <see cref="Probe"/>, and whose driver does not notice a commit in SQL.</summary>
    public string? Restart { get; init; }

    /// <summary>Whether the idle limit stays on the connection after the transaction.</summary>
    public bool HasSessionIdleLimit { get; init; }

    /// <summary>
    /// Returns whether a transaction is read-only, whether the table is missing, and the id of the session. Null if a transaction goes on after
    /// such an error.
    /// </summary>
    public string? FindObstacles { get; init; }

    /// <summary>Begins a new transaction again with the isolation level of the server, which its driver has overruled.</summary>
    public string? BeginWithDefaults { get; init; }

    /// <summary>Makes a transaction that hasn't written read-only. Null if a query can't write in this database.</summary>
    public string? MakeReadOnly { get; init; }

    /// <summary>The isolation levels at which a transaction doesn't see what others have committed since its first read.</summary>
    public IReadOnlyList<IsolationLevel> SnapshotLevels { get; init; } = [];

    /// <summary>Whether a command can carry its own commit, and the driver notices that.</summary>
    public bool CommitsInCommand { get; init; }

    /// <summary>Whether the driver goes on with automatic commits after a deadlock or a statement that has committed.</summary>
    public bool EndsTransactionsUnnoticed { get; init; }

    public bool ReleasesSavepoints { get; init; } = true;

    public bool HasOneWriter { get; init; }

    public bool JoinsScopes { get; init; } = true;

    /// <param name="assembly">The name of the provider's assembly.</param>
    public static DatabaseProvider Named(string? assembly) => Find(assembly) ?? throw new FencingSetUpException(
        $"Fencing does not support the provider '{assembly}'. Use PostgreSQL, MySQL, MariaDB, SQL Server or SQLite. In a test, call AddTestLocking. "
        + $"For another relational database, guard its transactions with a {nameof(SqlFence)} that has your own {nameof(SqlFenceDialect)}.");

    /// <inheritdoc cref="Named"/>
    public static DatabaseProvider? Find(string? assembly) => assembly switch
    {
        "Npgsql.EntityFrameworkCore.PostgreSQL" => PostgreSql,
        "Pomelo.EntityFrameworkCore.MySql" or "Microting.EntityFrameworkCore.MySql" or "MySql.EntityFrameworkCore" => MySql,
        "Microsoft.EntityFrameworkCore.Sqlite" => Sqlite,
        "Microsoft.EntityFrameworkCore.SqlServer" => SqlServer,
        _ => null,
    };
}

/// <summary>The columns of the two tables in one database.</summary>
internal sealed record ColumnTypes(string Key, string Token, string LeaseId, string Time, string Request, string Answer)
{
    public bool HasBinaryNames { get; init; }

    public string? KeyCollation { get; init; }

    public string? LeaseIdCollation { get; init; }

    public string? GuardedAtDefault { get; init; }

    /// <summary>What the database appends to the table to name its primary key. Null if that name does not matter.</summary>
    public string? PrimaryKeySuffix { get; init; }
}
