using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Commits;

/// <summary>Describes a command that might write, and which of its results prove that it hasn't.</summary>
/// <param name="ReportsRows">Whether a row count of zero means that the command has changed nothing.</param>
/// <param name="IsAtomic">Whether the database undoes the whole command if it rejects a part of it.</param>
internal sealed partial record WriteKind(bool ReportsRows, bool IsAtomic)
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant;

    private static readonly WriteKind SingleStatement = new(ReportsRows: true, IsAtomic: true);

    /// <summary>Gets a value indicating whether the command belongs to <c>SaveChanges</c>.</summary>
    public bool IsSave { get; init; }

    /// <summary>Gets a value indicating whether the command can commit the transaction that it runs in.</summary>
    public bool MayCommit { get; init; }

    // Matches the start of a statement that reports the number of rows that it has changed, after any line comments.
    [GeneratedRegex(@"^(--[^\n]*\n\s*)*(INSERT|UPDATE|DELETE|MERGE)\b", Options, Timeout.Infinite)]
    private static partial Regex CountedStatement { get; }

    // Matches any opening parenthesis, except that of a PostgreSQL function that only changes a setting or acquires an advisory lock.
    [GeneratedRegex(@"(?<!\b(set_config|pg_(try_)?advisory_\w+)\s*)\(", Options, Timeout.Infinite)]
    private static partial Regex PossibleFunctionCall { get; }

    /// <summary>Returns the kind of a command of <c>SaveChanges</c>.</summary>
    /// <param name="isSingleStatement">Whether the command is known to write only one row.</param>
    public static WriteKind ForSave(bool isSingleStatement) => new(ReportsRows: false, IsAtomic: isSingleStatement) { IsSave = true };

    /// <summary>Returns the kind of a bulk update or of raw SQL, or null if it only reads.</summary>
    public static WriteKind? Find(CommandSource source, string sql, SqlDatabase database)
    {
        if (source is CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete)
            return SingleStatement;

        // ExecuteSql discards the rows of a SELECT, so a function that it calls is assumed to write.
        var effect = RawSql.GetEffect(sql, database);
        var callsFunction = effect is SqlEffect.RawQuery && source is CommandSource.ExecuteSqlRaw && PossibleFunctionCall.IsMatch(sql);
        if (!effect.Writes() && !callsFunction)
            return null;
        if (effect is SqlEffect.Unguardable)
            return new WriteKind(ReportsRows: false, IsAtomic: false) { MayCommit = true };

        // A semicolon in a literal also splits the text. That can only make the command's results less conclusive.
        var statements = sql.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var reportsRows = effect is SqlEffect.RawWrite && Array.TrueForAll(statements, CountedStatement.IsMatch);

        // PostgreSQL runs the statements of a command in one transaction. Other databases commit each statement, including those of a procedure.
        var isAtomic = database == SqlDatabase.PostgreSql || (reportsRows && statements.Length == 1);
        return new WriteKind(reportsRows, isAtomic);
    }
}
