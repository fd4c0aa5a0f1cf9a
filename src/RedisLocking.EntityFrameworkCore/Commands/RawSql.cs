using System.Text.RegularExpressions;

namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Classifies SQL that the application has written by the first words of its statements. What it does not know counts as a write.</summary>
internal static partial class RawSql
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.Singleline | RegexOptions.CultureInvariant;

    /// <summary>Returns the strongest effect of the statements.</summary>
    /// <param name="sql">One or more statements.</param>
    /// <param name="hasWritingFunctions">Whether any query may write.</param>
    public static SqlEffect EffectOf(string sql, bool hasWritingFunctions)
    {
        var effects = NotCode.Replace(sql, " ").Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(statement => EffectOfOne(statement, hasWritingFunctions)).ToList();
        return effects.Contains(SqlEffect.Maintenance) && effects.Contains(SqlEffect.RawWrite) ? SqlEffect.Unguardable : effects.DefaultIfEmpty().Max();
    }

    // Strings, quoted names, comments, and the quoted bodies of PostgreSQL.
    [GeneratedRegex("""'[^']*'|"[^"]*"|`[^`]*`|--[^\n]*|/\*.*?\*/|(?<tag>\$\w*\$).*?\k<tag>""", Options, Timeout.Infinite)]
    private static partial Regex NotCode { get; }

    [GeneratedRegex(@"^[\s(]*(?<word>\w*)", Options, Timeout.Infinite)]
    private static partial Regex FirstWord { get; }

    // SQL Server needs no semicolon between statements, and a query can have a writing part.
    [GeneratedRegex(@"\b(INSERT|UPDATE|DELETE|MERGE|INTO|EXEC|EXECUTE)\b", Options, Timeout.Infinite)]
    private static partial Regex WritingWord { get; }

    private static string FirstWordOf(string statement) => FirstWord.Match(statement).Groups["word"].Value.ToUpperInvariant();

    private static SqlEffect EffectOfOne(string statement, bool hasWritingFunctions) => FirstWordOf(statement) switch
    {
        "BEGIN" or "START" or "COMMIT" or "END" or "ROLLBACK" or "XA" or "LOCK" or "UNLOCK" => SqlEffect.Unguardable,
        "CREATE" or "ALTER" or "DROP" or "VACUUM" or "REINDEX" or "CLUSTER" or "OPTIMIZE" or "ANALYZE" or "DISCARD" or "ATTACH" or "DETACH"
            or "BACKUP" or "RESTORE" or "DBCC" => SqlEffect.Maintenance,
        _ when WritingWord.IsMatch(statement) => SqlEffect.RawWrite,
        "SET" or "RESET" or "SHOW" or "USE" or "PRAGMA" or "LISTEN" or "UNLISTEN" or "SAVEPOINT" or "RELEASE" => SqlEffect.Setting,
        "SELECT" or "WITH" or "VALUES" or "EXPLAIN" when !hasWritingFunctions => SqlEffect.Read,
        _ => SqlEffect.RawWrite,
    };
}
