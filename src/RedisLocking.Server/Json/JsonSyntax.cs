using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace RedisLocking.Server.Json;

/// <summary>Finds the first mistake in a text that should be JSON.</summary>
internal static class JsonSyntax
{
    private const int MostLevels = 1000;

    /// <summary>The mistake, as the end of a sentence that begins with "It is". Null if the text is JSON.</summary>
    /// <param name="text">The text in UTF-8, without a byte-order mark.</param>
    /// <param name="isForPeople">Whether comments, and commas after the last element, are allowed.</param>
    public static string? FindMistake(ReadOnlySpan<byte> text, bool isForPeople = false)
    {
        if (FindOtherEncoding(text) is { } encoding)
            return encoding;
        var reader = new Utf8JsonReader(text, new JsonReaderOptions
        {
            MaxDepth = MostLevels,
            AllowTrailingCommas = isForPeople,
            CommentHandling = isForPeople ? JsonCommentHandling.Skip : JsonCommentHandling.Disallow,
        });
        try
        {
            while (reader.Read())
            {
                // Only the syntax matters.
            }

            return null;
        }
        catch (JsonException mistake)
        {
            var line = (int)(mistake.LineNumber ?? 0);
            var at = OffsetOf(text, line, (int)(mistake.BytePositionInLine ?? 0));
            var character = Encoding.UTF8.GetCharCount(text[OffsetOf(text, line, 0)..at]) + 1;
            var why = reader.CurrentDepth >= MostLevels ? $"there are more than {MostLevels} levels" : Explain(text[at..], text[..at], isForPeople);
            return string.Create(CultureInfo.InvariantCulture, $"no valid JSON at line {line + 1}, character {character}: {why}");
        }
    }

    private static string? FindOtherEncoding(ReadOnlySpan<byte> text)
    {
        if (text.StartsWith((ReadOnlySpan<byte>)[0xFF, 0xFE]) || text.StartsWith((ReadOnlySpan<byte>)[0xFE, 0xFF]) || text[..Math.Min(2, text.Length)].Contains((byte)0))
            return "UTF-16, and JSON must be UTF-8";
        if (Utf8.IsValid(text))
            return null;
        var (line, column) = (1, 1);
        while (Rune.DecodeFromUtf8(text, out var one, out var length) == System.Buffers.OperationStatus.Done)
        {
            (line, column) = one.Value == '\n' ? (line + 1, 1) : (line, column + 1);
            text = text[length..];
        }

        return string.Create(CultureInfo.InvariantCulture, $"not UTF-8 at line {line}, character {column}. JSON must be UTF-8, and not Latin-1 or Windows-1252");
    }

    private static string Explain(ReadOnlySpan<byte> rest, ReadOnlySpan<byte> before, bool allowsComments)
    {
        if (Rune.DecodeFromUtf8(rest, out var found, out _) != System.Buffers.OperationStatus.Done)
            return "it ends too early";
        return found.Value switch
        {
            '}' or ']' when before.TrimEnd(" \t\r\n"u8).EndsWith(","u8) => "there is a comma before the closing bracket",
            '#' when allowsComments => "a comment must start with // instead of #",
            '/' or '#' when !allowsComments => "comments are not allowed",
            '\'' or '‘' or '’' or '“' or '”' or '„' => "texts and names need straight double quotes",
            _ when Rune.IsControl(found) => "a text must not contain a line break or another control character",
            _ => $"'{found}' is not expected there",
        };
    }

    private static int OffsetOf(ReadOnlySpan<byte> text, int line, int column)
    {
        var offset = 0;
        for (; line > 0 && text[offset..].IndexOf((byte)'\n') is var end and >= 0; line--)
            offset += end + 1;
        return Math.Min(offset + column, text.Length);
    }
}
