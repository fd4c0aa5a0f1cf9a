using System.Text.RegularExpressions;

namespace RedisLocking.Server.Settings;

/// <summary>Recognizes URL paths that need no percent-encoding, such as <c>/tools/locks</c>.</summary>
internal static partial class PlainPath
{
    public static bool IsMatch(string text) => Pattern().IsMatch(text);

    [GeneratedRegex("^(/[A-Za-z0-9._~-]+)+/?$", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Pattern();
}
