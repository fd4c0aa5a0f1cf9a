using System.Text.RegularExpressions;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Classifies raw SQL by the leading keywords of its statements. An unknown statement is treated as a write.</summary>
/// <remarks>
/// The result determines how a fencing token can be checked for the command. SQL is <em>unguardable</em> if it can commit its writes outside of the
/// transaction that checks the token.
/// </remarks>
internal static partial class RawSql
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.Singleline | RegexOptions.CultureInvariant;

    /// <summary>
    /// Returns the strongest effect of the statements. For example, <c>SELECT 1; DELETE FROM orders</c> is a <see cref="SqlEffect.RawWrite"/>.
    /// </summary>
    /// <param name="sql">One or more statements.</param>
    /// <param name="database">The database whose SQL dialect the statements use.</param>
    public static SqlEffect GetEffect(string sql, SqlDatabase database)
    {
        if (database == SqlDatabase.SqlServer)
            return TransactSql.GetEffect(sql);

        // Remove literals and comments first, because they can contain keywords and semicolons.
        var code = LiteralOrComment.Replace(sql, " ");
        var statements = code.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var effects = Array.ConvertAll(statements, statement => GetStatementEffect(statement, database));
        return BatchEffect.Combine(effects, schemaChangesCommit: database == SqlDatabase.MySql);
    }

    // Matches string literals, quoted identifiers, comments, and PostgreSQL's dollar-quoted bodies.
    [GeneratedRegex("""'[^']*'|"[^"]*"|`[^`]*`|--[^\n]*|/\*.*?\*/|(?<tag>\$\w*\$).*?\k<tag>""", Options, Timeout.Infinite)]
    private static partial Regex LiteralOrComment { get; }

    // Captures the first two words after any opening parentheses, such as ROLLBACK and TO in "ROLLBACK TO SAVEPOINT s".
    [GeneratedRegex(@"^[\s(]*(?<first>\w*)\s*(?<second>\w*)", Options, Timeout.Infinite)]
    private static partial Regex FirstWords { get; }

    // Matches anywhere in the statement, because a query can contain a part that writes. The lookbehind excludes FOR UPDATE and FOR NO KEY UPDATE, which only
    // lock rows.
    [GeneratedRegex(@"\b(INSERT|(?<!FOR\s+(NO\s+KEY\s+)?)UPDATE|DELETE|MERGE|INTO|EXEC|EXECUTE)\b", Options, Timeout.Infinite)]
    private static partial Regex WriteKeyword { get; }

    private static SqlEffect GetStatementEffect(string statement, SqlDatabase database)
    {
        var words = FirstWords.Match(statement.ToUpperInvariant()).Groups;
        var isPostgreSql = database == SqlDatabase.PostgreSql;
        var functionsCanWrite = isPostgreSql || database == SqlDatabase.MySql;

        // The first matching rule applies, so the order matters. For example, "WITH old AS (DELETE ...) SELECT ..." is a write.
        return (words["first"].Value, words["second"].Value) switch
        {
            ("CREATE" or "ALTER" or "DROP", _) => SqlEffect.Standalone,
            ("CALL", _) when isPostgreSql => SqlEffect.Standalone,
            ("LOCK", _) when isPostgreSql => SqlEffect.MustRunFirst,
            ("PRAGMA", _) or ("SET", "TRANSACTION") => SqlEffect.MustRunFirst,
            ("ROLLBACK", "TO") => SqlEffect.PartialRollback,
            ("BEGIN" or "START" or "COMMIT" or "END" or "ROLLBACK" or "XA" or "LOCK" or "UNLOCK", _) => SqlEffect.Unguardable,
            ("VACUUM" or "REINDEX" or "CLUSTER" or "OPTIMIZE" or "ANALYZE" or "DISCARD" or "ATTACH" or "DETACH" or "BACKUP", _) => SqlEffect.Maintenance,

            // NOTIFY changes no rows, so it's treated like the equivalent SELECT pg_notify(...).
            ("NOTIFY", _) => SqlEffect.RawQuery,
            _ when WriteKeyword.IsMatch(statement) => SqlEffect.RawWrite,
            ("SET" or "RESET" or "SHOW" or "USE" or "LISTEN" or "UNLISTEN" or "SAVEPOINT" or "RELEASE", _) => SqlEffect.Setting,
            ("SELECT" or "WITH" or "VALUES" or "EXPLAIN", _) => functionsCanWrite ? SqlEffect.RawQuery : SqlEffect.Read,
            _ => SqlEffect.RawWrite,
        };
    }
}
