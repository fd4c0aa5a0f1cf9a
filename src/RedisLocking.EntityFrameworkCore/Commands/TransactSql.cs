namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Classifies raw SQL for SQL Server. T-SQL needs no semicolon between statements, so every keyword of the batch is examined.</summary>
/// <remarks>The keywords that read or change table rows are reserved, so they can't be names unless they're delimited.</remarks>
internal static class TransactSql
{
    private const string Separator = ";";

    /// <summary>Returns the strongest effect of the statements in a batch.</summary>
    public static SqlEffect GetEffect(string sql)
    {
        var tokens = TransactSqlLexer.Split(sql);
        if (DefinesModule(tokens))
            return SqlEffect.Standalone;

        HashSet<SqlEffect> effects = [];
        HashSet<SqlEffect> embeddedEffects = [];
        foreach (var (index, token) in tokens.Index())
        {
            var previous = tokens.ElementAtOrDefault(index - 1) ?? Separator;
            var next = tokens.ElementAtOrDefault(index + 1) ?? Separator;
            var effect = GetTokenEffect(previous, token, next);
            var isEmbedded = previous != Separator && token is "CREATE" or "ALTER" or "DROP" or "DBCC";
            if (isEmbedded)
                embeddedEffects.Add(effect);
            else
                effects.Add(effect);
        }

        // A batch such as "IF ... DROP TABLE #old; UPDATE ..." can run in a transaction, and its write needs one for the token check.
        if (!effects.Contains(SqlEffect.RawWrite))
            effects.UnionWith(embeddedEffects);
        return BatchEffect.Combine(effects, schemaChangesCommit: false);
    }

    // The rest of such a batch is the body of the module, which isn't executed.
    private static bool DefinesModule(List<string> tokens)
    {
        var objectType = tokens switch
        {
            ["CREATE", "OR", "ALTER", var type, ..] => type,
            ["CREATE" or "ALTER", var type, ..] => type,
            _ => null,
        };
        return objectType is "PROC" or "PROCEDURE" or "FUNCTION" or "TRIGGER" or "VIEW";
    }

    // The first matching rule applies. A token without an effect is a Setting, which is the weakest value.
    private static SqlEffect GetTokenEffect(string previous, string token, string next) => token switch
    {
        // These keywords are only part of a cursor declaration, a hint, or ALTER DATABASE.
        "UPDATE" when previous is "FOR" => SqlEffect.Setting,
        "MERGE" when next is "JOIN" or "UNION" => SqlEffect.Setting,
        "ROLLBACK" when previous is "WITH" => SqlEffect.Setting,

        // The target is a variable, or follows the next token.
        "INSERT" or "INTO" when next is "INTO" or ['@', ..] => SqlEffect.Read,

        "COMMIT" or "ROLLBACK" => SqlEffect.Unguardable,
        "BEGIN" when next is "TRAN" or "TRANSACTION" or "DISTRIBUTED" => SqlEffect.Unguardable,
        "EXEC" or "EXECUTE" or "CREATE" or "ALTER" or "DROP" => SqlEffect.Standalone,
        "BACKUP" or "RESTORE" or "DBCC" => SqlEffect.Maintenance,
        "INSERT" or "UPDATE" or "DELETE" or "MERGE" or "INTO" or "TRUNCATE" or "WRITETEXT" or "UPDATETEXT" => SqlEffect.RawWrite,
        "GRANT" or "DENY" or "REVOKE" or "TRIGGER" or "SAVE" => SqlEffect.RawWrite,

        // Service Broker statements change queues.
        "BEGIN" or "END" or "MOVE" when next is "DIALOG" or "CONVERSATION" => SqlEffect.RawWrite,
        "SEND" when next is "ON" => SqlEffect.RawWrite,
        "RECEIVE" => SqlEffect.RawWrite,

        // A dot might belong to a user-defined function, whose call always specifies a schema. A function can read tables, but it can't change them.
        "SELECT" or "OPEN" or "FETCH" or "READTEXT" => SqlEffect.Read,
        "." when previous is not Separator => SqlEffect.Read,

        "SET" or "USE" or "DECLARE" or "WITH" or "CLOSE" or "DEALLOCATE" or "PRINT" or "THROW" or "RAISERROR" or "(" or Separator => SqlEffect.Setting,
        "IF" or "ELSE" or "WHILE" or "BREAK" or "CONTINUE" or "BEGIN" or "END" or "RETURN" or "WAITFOR" => SqlEffect.Setting,

        // An unknown statement might write. For example, the first statement of a batch can call a procedure without EXEC.
        _ when previous is Separator => SqlEffect.RawWrite,
        _ => SqlEffect.Setting,
    };
}
