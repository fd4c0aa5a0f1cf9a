namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Splits T-SQL into tokens, so that a keyword can be distinguished from the same word in a name, a string or a comment.</summary>
internal static class TransactSqlLexer
{
    /// <summary>
    /// Returns the words in uppercase, and each other character as a separate token. A string or a delimited name is represented by its opening character.
    /// White space and comments are omitted.
    /// </summary>
    public static List<string> Split(string sql)
    {
        List<string> tokens = [];
        var rest = sql.AsSpan().TrimStart();
        while (!rest.IsEmpty)
        {
            var length = GetTokenLength(rest);
            var isComment = rest is ['-', '-', ..] or ['/', '*', ..];
            if (IsWordStart(rest[0]))
                tokens.Add(rest[..length].ToString().ToUpperInvariant());
            else if (!isComment)
                tokens.Add(rest[..1].ToString());

            rest = rest[length..].TrimStart();
        }

        return tokens;
    }

    private static int GetTokenLength(ReadOnlySpan<char> sql) => sql switch
    {
        ['-', '-', ..] => GetLineLength(sql),
        ['/', '*', ..] => GetBlockCommentLength(sql),
        ['[', ..] => GetDelimitedLength(sql, ']'),
        ['\'' or '"', ..] => GetDelimitedLength(sql, sql[0]),
        _ when IsWordStart(sql[0]) => GetWordLength(sql),
        _ => 1,
    };

    // Variables start with @, and temporary tables with #.
    private static bool IsWordStart(char character) => char.IsLetter(character) || character is '_' or '@' or '#';

    private static int GetWordLength(ReadOnlySpan<char> sql)
    {
        var length = 1;
        while (length < sql.Length && (IsWordStart(sql[length]) || char.IsDigit(sql[length]) || sql[length] == '$'))
            length++;
        return length;
    }

    private static int GetLineLength(ReadOnlySpan<char> sql)
    {
        var end = sql.IndexOfAny('\r', '\n');
        return end < 0 ? sql.Length : end;
    }

    // Block comments can be nested.
    private static int GetBlockCommentLength(ReadOnlySpan<char> sql)
    {
        var depth = 1;
        var length = 2;
        while (depth > 0 && length < sql.Length)
        {
            var change = sql[length..] switch
            {
                ['/', '*', ..] => 1,
                ['*', '/', ..] => -1,
                _ => 0,
            };
            depth += change;
            length += change == 0 ? 1 : 2;
        }

        return length;
    }

    // The closing character is escaped by doubling it.
    private static int GetDelimitedLength(ReadOnlySpan<char> sql, char closing)
    {
        var length = 1;
        while (length < sql.Length)
        {
            if (sql[length] != closing)
                length++;
            else if (sql[(length + 1)..].StartsWith(closing))
                length += 2;
            else
                return length + 1;
        }

        return length;
    }
}
