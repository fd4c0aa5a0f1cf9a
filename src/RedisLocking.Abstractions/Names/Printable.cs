using System.Globalization;
using System.Text;

namespace RedisLocking.Names;

/// <summary>Makes user-supplied text safe to print on one line of a log, a console or an error message.</summary>
internal static class Printable
{
    /// <summary>The maximum number of characters of an invalid name that an error message quotes.</summary>
    public const int MaxExcerptLength = 64;

    /// <summary>Escapes unsafe characters, and replaces the text after <paramref name="maxLength"/> characters with an ellipsis.</summary>
    public static string Escape(string value, int maxLength = int.MaxValue)
    {
        if (value.Length <= maxLength && !value.Any(NeedsEscape))
            return value;

        var printable = new StringBuilder(value.Length);
        foreach (var character in value.AsSpan(0, Math.Min(value.Length, maxLength)))
        {
            if (NeedsEscape(character))
                printable.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}");
            else
                printable.Append(character);
        }

        if (value.Length > maxLength)
            printable.Append('…');
        return printable.ToString();
    }

    // Besides control characters, this escapes line separators, paragraph separators, and marks that reverse the
    // direction of text.
    private static bool NeedsEscape(char character) =>
        char.IsControl(character) || character is '\u2028' or '\u2029' or (>= '\u202A' and <= '\u202E') or (>= '\u2066' and <= '\u2069');
}
