using System.Buffers;
using System.Globalization;
using System.Text;

namespace RedisLocking.Names;

/// <summary>
/// Percent-encodes the values that are inserted into a lock name, so that different values never produce the same name. Separators inside a
/// value are always escaped, and adjacent values must have a separator between them. The first separator after the start of a value therefore
/// marks the end of that value.
/// </summary>
internal static class NameValue
{
    public const string SeparatorDisplayList = ": / | , ; = & # ?";

    // This extra capacity is enough for eight escaped characters.
    private const int ExtraCapacity = 16;

    private static readonly SearchValues<char> Separators = SearchValues.Create(":/|,;=&#?");
    private static readonly SearchValues<char> ReservedCharacters = SearchValues.Create(":/|,;=&#?%{}");

    public static bool HasSeparator(ReadOnlySpan<char> literal) => literal.ContainsAny(Separators);

    /// <summary>Returns the value as it appears in a name. Returns the same string if nothing must be escaped.</summary>
    public static string Escape(string value) => value.AsSpan().ContainsAny(ReservedCharacters) ? EscapeCore(value) : value;

    private static string EscapeCore(ReadOnlySpan<char> value)
    {
        var escaped = new StringBuilder(value.Length + ExtraCapacity);
        var index = value.IndexOfAny(ReservedCharacters);
        while (index >= 0)
        {
            escaped.Append(value[..index]).Append(CultureInfo.InvariantCulture, $"%{(int)value[index]:X2}");
            value = value[(index + 1)..];
            index = value.IndexOfAny(ReservedCharacters);
        }

        return escaped.Append(value).ToString();
    }
}
