using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Core.Text;

/// <summary>Handles the extra characters that editors and environment files leave around the value of a setting.</summary>
internal static class SettingValue
{
    private const char ByteOrderMark = '\uFEFF';

    // This limit is longer than any valid duration, number, or enum member.
    private const int MaxDisplayLength = 32;

    /// <summary>Removes surrounding white space, a byte order mark, and one pair of quotes. <c>docker run --env-file</c> doesn't remove quotes.</summary>
    [return: NotNullIfNotNull(nameof(value))]
    public static string? Unquote(string? value)
    {
        if (value is null)
            return null;

        var trimmed = Trim(value);
        var isQuoted = trimmed is ['"', .., '"'] or ['\'', .., '\''];
        return isQuoted ? Trim(trimmed[1..^1]) : trimmed;
    }

    /// <summary>Removes the carriage return that follows each value of an environment file that was saved on Windows.</summary>
    public static string TrimLineEnding(string value) => value.TrimEnd('\r');

    /// <summary>Formats an invalid value for a message. The value is omitted if it might be a misplaced connection string.</summary>
    public static string FormatForMessage(string value) => MightBeConnectionString(value) ? "a value that might contain a password" : $"'{value}'";

    /// <summary>Determines whether a value might be a connection string with a password, and therefore must not appear in a message.</summary>
    public static bool MightBeConnectionString(string value) => value.Length > MaxDisplayLength || value.AsSpan().ContainsAny('=', '@');

    /// <summary>Returns a warning if a key prefix has quotes or white space around it, or null if it doesn't.</summary>
    /// <param name="name">The name of the setting.</param>
    /// <param name="prefix">The prefix. It's used unchanged, because other processes might already hold locks under it.</param>
    public static string? GetPrefixWarning(string name, string prefix)
    {
        var clean = Trim(Trim(prefix).Trim('"', '\''));
        return clean == prefix
            ? null
            : $"{name} is <{prefix}>, including the quotes or white space. Processes with the prefix <{clean}> use different keys. "
                + "Remove the extra characters in all processes at the same time.";
    }

    private static string Trim(string value) => value.Trim().TrimStart(ByteOrderMark).TrimStart();
}
