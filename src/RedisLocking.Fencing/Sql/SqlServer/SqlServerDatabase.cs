using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Sql;

/// <summary>SQL Server 2016 and later, and Azure SQL.</summary>
internal sealed class SqlServerDatabase : SqlDatabase
{
    // DATEADD takes an int, which holds only 24 days of milliseconds.
    public const string LaterTime = "DATEADD(millisecond, CAST(@milliseconds % 1000 AS int), DATEADD(second, CAST(@milliseconds / 1000 AS int), SYSUTCDATETIME()))";

    private const string UnknownColumn = "207", UnknownTable = "208", Deadlock = "1205", Thrown = "50000";

    // sp_getapplock reports a deadlock by returning -3. THROW cannot raise 1205, so the text tells this error from others with its number.
    private const string KeyDeadlock = "RedisLocking could not lock a row: the wait was part of a deadlock. Run the transaction again.";

    // The largest nvarchar(n) and varbinary(n), and the size that stands for "max".
    private const int LongestString = 4000, LongestBinary = 8000, Max = -1;

    // A clustered key has at most 900 bytes.
    private const int LongestKey = 450;

    // SqlClient rolls back a transaction that the garbage collector has taken.
    private static readonly ConditionalWeakTable<DbConnection, DbTransaction> Blockers = [];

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

    public override string ShareRow => $"SELECT token FROM {{table}} WITH (REPEATABLEREAD, ROWLOCK) WHERE {IsClaimed}";

    public override string TouchRow => $"UPDATE {{table}} SET guarded_at = SYSUTCDATETIME() WHERE {IsClaimed};\n{ShareRow}";

    public override string FindLaterRow => $"SELECT token FROM {{table}} WITH (READUNCOMMITTED) WHERE {IsLater}";

    public override string? Doom => null;

    public override AnswerStatements Answers { get; } = new(SqlServerAnswers.Begin, SqlServerAnswers.Keep);

    public override string Now => "SYSUTCDATETIME()";

    public override string Later => LaterTime;

    /// <summary>
    /// Locks a key until the transaction ends, whether its row exists or not. HOLDLOCK would lock the range up to the next key, and so make
    /// transactions of other locks wait.
    /// </summary>
    public static string LockKey(string parameter) =>
        $$"""
        DECLARE @status int, @lock nvarchar(255) = CONCAT(N'RedisLocking:', OBJECT_ID(N'{table}'), N':', CONVERT(char(64), HASHBYTES('SHA2_256', {{parameter}}), 2));
        EXEC @status = sp_getapplock @lock, 'Exclusive', 'Transaction';
        IF @status = -3 THROW {{Thrown}}, N'{{KeyDeadlock}}', 1;
        IF @status < 0 THROW {{Thrown}}, N'RedisLocking could not lock a row: the wait timed out or was cancelled. Run the transaction again.', 1;
        """;

    public override bool IsOtherTable(DbException failure) => Number(failure) is UnknownTable or UnknownColumn;

    public override bool IsConflict(DbException failure) =>
        Number(failure) is Deadlock || (Number(failure) is Thrown && failure.Message.Contains(KeyDeadlock, StringComparison.Ordinal));

    // Without a size, SqlClient declares the length of the value, and the server compiles a plan for each length. A size that is too small cuts the value.
    public override int? ParameterSize(object value) => value switch
    {
        string text => text.Length <= LongestString ? LongestString : Max,
        byte[] bytes => bytes.Length <= LongestBinary ? LongestBinary : Max,
        _ => null,
    };

    // Every collation ignores blanks at the end. An escaped name has no single backslash before '#' or at its end, so these keys are no other name's.
    public override object Key(string name)
    {
        if (name.Length < LongestKey)
            return name.EndsWith(' ') ? name + '\\' : name;

        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        var start = name[..(LongestKey - digest.Length - 2)];
        return $"{(char.IsHighSurrogate(start[^1]) ? start[..^1] : start).TrimEnd('\\')}\\#{digest}";
    }

    // A command with parameters runs as a procedure, so these settings end with it. A pooled connection keeps the isolation level of its last user.
    // The error of a missing table comes before the transaction, because XACT_ABORT does not roll back after it.
    public override string Alone(string statements) =>
        "IF OBJECT_ID(N'{table}') IS NULL DELETE FROM {table} WHERE 1 = 0;\n"
        + $"SET XACT_ABORT ON; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN TRANSACTION;\n{statements};\nCOMMIT";

    // No failed transaction outlasts its batch, and SqlClient commits each command of a transaction that has ended. But while the connection has
    // another transaction, SqlClient refuses these commands. Closing the connection ends that one.
    public override async Task DoomAsync(LocalTransaction transaction)
    {
        await transaction.RollbackAsync().ConfigureAwait(false);
        Blockers.AddOrUpdate(transaction.Connection, await transaction.Connection.BeginTransactionAsync(CancellationToken.None).ConfigureAwait(false));
    }

    public override string SelectBatch(string key, string condition) =>
        $"SELECT TOP ({BatchSize}) {key} FROM {{table}} WITH (READPAST, READCOMMITTEDLOCK) WHERE {condition} ORDER BY {key}";

    // The count of the DELETE is not reported if the server runs with NOCOUNT.
    public override string DeleteUnlocked(string key, string condition) => $"SET NOCOUNT OFF; DELETE FROM {{table}} WITH (READPAST, READCOMMITTEDLOCK) WHERE {condition}";

    // SqlClient puts the number here.
    private static string? Number(DbException failure) => failure.Data["HelpLink.EvtID"] as string;
}
