using System.Data.Common;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Sql;

/// <summary>Provides the SQL for SQL Server 2016 and later, and for Azure SQL.</summary>
internal sealed class SqlServerDatabase : SqlDatabase
{
    // DATEADD takes an int, which holds only 24 days of milliseconds.
    public const string NowPlusMilliseconds =
        "DATEADD(millisecond, CAST(@milliseconds % 1000 AS int), DATEADD(second, CAST(@milliseconds / 1000 AS int), SYSUTCDATETIME()))";

    private const string UnknownColumn = "207";
    private const string UnknownTable = "208";
    private const string Deadlock = "1205";
    private const string LockTimeout = "1222";
    private const string UserError = "50000";

    // sp_getapplock reports a deadlock by returning -3. THROW can't raise the deadlock error 1205, so LockKey raises error 50000. This message distinguishes
    // the deadlock from other errors with that number.
    private const string KeyDeadlockMessage = "RedisLocking could not lock a row: the wait was part of a deadlock. Run the transaction again.";

    // The maximum lengths of nvarchar(n) and varbinary(n), and the parameter size that represents "max".
    private const int MaxStringSize = 4000;
    private const int MaxBinarySize = 8000;
    private const int UnlimitedSize = -1;

    // A clustered key has at most 900 bytes, and each character needs two.
    private const int MaxKeyLength = 450;

    // Separates the start of a long name from its hash.
    private const string DigestSeparator = "\\#";

    public override string Name => nameof(SqlFenceDialect.SqlServer);

    public override string Guard { get; } =
        $$"""
        {{LockKey("@resource")}}
        UPDATE {table} SET token = @token, lease_id = @lease_id, guarded_at = SYSUTCDATETIME()
        WHERE resource = @resource AND (token < @token OR (token = @token AND lease_id = @lease_id));
        IF @@ROWCOUNT = 0
          INSERT INTO {table} (resource, token, lease_id, guarded_at)
          SELECT @resource, @token, @lease_id, SYSUTCDATETIME() WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE resource = @resource);
        SELECT token FROM {table} WHERE resource = @resource AND token = @token AND lease_id = @lease_id
        """;

    public override string LockMatchingRow => $"SELECT token FROM {{table}} WITH (REPEATABLEREAD, ROWLOCK) WHERE {MatchesLease}";

    public override string UpdateMatchingRow =>
        field ??= $"UPDATE {{table}} SET guarded_at = SYSUTCDATETIME() WHERE {MatchesLease};\n{LockMatchingRow}";

    public override string LockMatchingRowNoWait => $"SELECT token FROM {{table}} WITH (REPEATABLEREAD, ROWLOCK, NOWAIT) WHERE {MatchesLease}";

    public override string UpdateMatchingRowNoWait =>
        $"UPDATE {{table}} WITH (NOWAIT) SET guarded_at = SYSUTCDATETIME() WHERE {MatchesLease};\n{LockMatchingRowNoWait}";

    public override string FindNewerRow => $"SELECT token FROM {{table}} WITH (READUNCOMMITTED) WHERE {HasNewerToken}";

    public override string? AbortStatement => null;

    public override ResponseStatements Responses { get; } = new(SqlServerResponseStatements.Begin, SqlServerResponseStatements.Store);

    public override string Now => "SYSUTCDATETIME()";

    public override string NowWithOffset => NowPlusMilliseconds;

    /// <summary>
    /// Returns SQL that locks a key until the transaction ends, whether or not its row exists. HOLDLOCK would lock the range up to the next key, and so block
    /// the transactions of other locks.
    /// </summary>
    public static string LockKey(string parameter)
    {
        var keyHash = $"CONVERT(char(64), HASHBYTES('SHA2_256', {parameter}), 2)";
        return $$"""
            DECLARE @status int, @lock nvarchar(255) = CONCAT(N'RedisLocking:', OBJECT_ID(N'{table}'), N':', {{keyHash}});
            EXEC @status = sp_getapplock @lock, 'Exclusive', 'Transaction';
            IF @status = -3 THROW {{UserError}}, N'{{KeyDeadlockMessage}}', 1;
            IF @status < 0 THROW {{UserError}}, N'RedisLocking could not lock a row: the wait timed out or was cancelled. Run the transaction again.', 1;
            """;
    }

    public override bool IsMissingOrInvalidTable(DbException failure) => GetErrorNumber(failure) is UnknownTable or UnknownColumn;

    public override bool IsConflict(DbException failure) =>
        GetErrorNumber(failure) is Deadlock || (GetErrorNumber(failure) is UserError && failure.Message.Contains(KeyDeadlockMessage, StringComparison.Ordinal));

    public override bool IsRowLocked(DbException failure) => GetErrorNumber(failure) is LockTimeout;

    // Without a size, SqlClient declares the length of the value, and SQL Server compiles a plan for each length. A size that is too small truncates the
    // value.
    public override int? GetParameterSize(object value) => value switch
    {
        string text => text.Length <= MaxStringSize ? MaxStringSize : UnlimitedSize,
        byte[] bytes => bytes.Length <= MaxBinarySize ? MaxBinarySize : UnlimitedSize,
        _ => null,
    };

    // A name that ends with a space gets a final backslash, because every collation ignores trailing spaces. A long name becomes "start\#hash". An escaped
    // name never has a single backslash before '#' or at its end, so these keys can't collide with the key of another name.
    public override object GetKey(string name)
    {
        if (name.Length < MaxKeyLength)
            return name.EndsWith(' ') ? name + '\\' : name;

        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        var start = name[..(MaxKeyLength - digest.Length - DigestSeparator.Length)];
        if (char.IsHighSurrogate(start[^1]))
            start = start[..^1];
        return start.TrimEnd('\\') + DigestSeparator + digest;
    }

    // A parameterized command runs as a procedure, so these settings apply only to that command. With IMPLICIT_TRANSACTIONS, BEGIN TRANSACTION would begin
    // two nested transactions, and COMMIT would commit nothing. The isolation level is set because a pooled connection retains the level of its previous
    // user. The DELETE raises the error for a missing table before the transaction begins, because XACT_ABORT doesn't roll back after that error.
    public override string WithAutocommit(string statements) =>
        "SET IMPLICIT_TRANSACTIONS OFF; IF OBJECT_ID(N'{table}') IS NULL DELETE FROM {table} WHERE 1 = 0;\n"
        + $"SET XACT_ABORT ON; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN TRANSACTION;\n{statements};\nCOMMIT";

    // At SERIALIZABLE, searching for a missing row locks a key range, which blocks the first use of other lock names. The guard doesn't need that lock,
    // because LockKey protects the missing row. The lower level applies only to this parameterized command, and its row locks are still held until the
    // transaction ends. A table hint would also apply at SNAPSHOT, where the update must fail if the snapshot is outdated.
    public override Task<FenceEntry?> GuardAsync(FencedTransaction transaction, SqlTable table, FenceEntry[] entries, CancellationToken cancellationToken)
    {
        var statements = transaction.IsSerializable ? $"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;\n{Guard}" : Guard;
        return transaction.GuardEachAsync(statements, table, entries, cancellationToken);
    }

    public override async Task AbortAsync(LocalTransaction transaction)
    {
        await transaction.RollbackAsync().ConfigureAwait(false);
        ConnectionBlock.Add(transaction);
    }

    public override string SelectBatch(string key, string condition) =>
        $"SELECT TOP ({BatchSize}) {key} FROM {{table}} WITH (READPAST, READCOMMITTEDLOCK) WHERE {condition} ORDER BY {key}";

    // NOCOUNT is turned off, because the DELETE wouldn't report its row count if SQL Server is configured with that option.
    public override string DeleteUnlocked(string key, string condition) =>
        $"SET NOCOUNT OFF; DELETE FROM {{table}} WITH (READPAST, READCOMMITTEDLOCK) WHERE {condition}";

    private static string? GetErrorNumber(DbException failure) => failure.Data[DriverErrors.SqlServerNumberKey] as string;
}
