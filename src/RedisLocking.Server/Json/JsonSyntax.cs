using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace RedisLocking.Server.Json;

/// <summary>Finds the first syntax error in a JSON document.</summary>
internal static class JsonSyntax
{
    private const int MaxNesting = 1000;

    /// <summary>Returns a description of the error that completes a sentence such as "The body is", or null if the JSON is valid.</summary>
    /// <param name="text">The UTF-8 document, without a byte order mark.</param>
    /// <param name="isLenient">Whether comments and trailing commas are allowed.</param>
    public static string? FindError(ReadOnlySpan<byte> text, bool isLenient = false)
    {
        if (FindEncodingError(text) is { } encoding)
            return encoding;
        var reader = new Utf8JsonReader(text, new JsonReaderOptions
        {
            MaxDepth = MaxNesting,
            AllowTrailingCommas = isLenient,
            CommentHandling = isLenient ? JsonCommentHandling.Skip : JsonCommentHandling.Disallow,
        });
        try
        {
            while (reader.Read())
            {
                // Only the syntax matters.
            }

            return null;
        }
        catch (JsonException exception)
        {
            var line = (int)(exception.LineNumber ?? 0);
            var lineOffset = GetOffset(text, line, bytePositionInLine: 0);
            var errorOffset = GetOffset(text, line, (int)(exception.BytePositionInLine ?? 0));

            // The exception has a zero-based position in bytes, but an editor shows a one-based position in characters.
            var character = Encoding.UTF8.GetCharCount(text[lineOffset..errorOffset]) + 1;
            var reason = reader.CurrentDepth >= MaxNesting
                ? $"there are more than {MaxNesting} levels"
                : Explain(text[errorOffset..], text[..errorOffset], isLenient);
            return string.Create(CultureInfo.InvariantCulture, $"not valid JSON at line {line + 1}, character {character}: {reason}");
        }
    }

    private static string? FindEncodingError(ReadOnlySpan<byte> text)
    {
        var hasUtf16Mark = text.StartsWith((ReadOnlySpan<byte>)[0xFF, 0xFE]) || text.StartsWith((ReadOnlySpan<byte>)[0xFE, 0xFF]);

        // JSON starts with an ASCII character. In UTF-16, one of its two bytes is zero.
        var firstCharacterHasZeroByte = text[..Math.Min(2, text.Length)].Contains((byte)0);
        if (hasUtf16Mark || firstCharacterHasZeroByte)
            return "UTF-16, and JSON must be UTF-8";
        if (Utf8.IsValid(text))
            return null;

        // Decode up to the first invalid byte to find its position.
        var line = 1;
        var column = 1;
        while (Rune.DecodeFromUtf8(text, out var rune, out var length) == System.Buffers.OperationStatus.Done)
        {
            if (rune.Value == '\n')
            {
                line++;
                column = 1;
            }
            else
            {
                column++;
            }

            text = text[length..];
        }

        return string.Create(
            CultureInfo.InvariantCulture, $"not UTF-8 at line {line}, character {column}. JSON must be UTF-8, and not Latin-1 or Windows-1252");
    }

    /// <summary>Describes a syntax error. <paramref name="rest"/> starts at the error, and <paramref name="before"/> is the text that precedes it.</summary>
    private static string Explain(ReadOnlySpan<byte> rest, ReadOnlySpan<byte> before, bool allowsComments)
    {
        if (Rune.DecodeFromUtf8(rest, out var found, out _) != System.Buffers.OperationStatus.Done)
            return "the document ends unexpectedly";
        return found.Value switch
        {
            '}' or ']' when before.TrimEnd(" \t\r\n"u8).EndsWith(","u8) => "there is a comma before the closing bracket",
            '#' when allowsComments => "a comment must start with // instead of #",
            '/' or '#' when !allowsComments => "comments are not allowed",
            '\'' or '‘' or '’' or '“' or '”' or '„' => "strings and names need straight double quotes",
            _ when Rune.IsControl(found) => "a string must not contain a line break or another control character",
            _ => $"'{found}' is not expected there",
        };
    }

    private static int GetOffset(ReadOnlySpan<byte> text, int line, int bytePositionInLine)
    {
        var offset = 0;
        for (var skippedLines = 0; skippedLines < line; skippedLines++)
        {
            var lineEnd = text[offset..].IndexOf((byte)'\n');
            if (lineEnd < 0)
                break;
            offset += lineEnd + 1;
        }

        return Math.Min(offset + bytePositionInLine, text.Length);
    }
}
