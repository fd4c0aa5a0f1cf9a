using System.Globalization;
using System.Text.RegularExpressions;

namespace RedisLocking.Scripting;

/// <summary>
/// Determines which command Redis rejected. Starting with Redis 7.2, the error includes the command name. In previous versions, a script error
/// includes only the script's hash and the line number.
/// </summary>
internal static partial class RejectedCommand
{
    /// <summary>
    /// Returns the command name in lowercase, or null if it can't be determined. If the line calls multiple commands, their names are joined by "or".
    /// </summary>
    public static string? Find(string error)
    {
        if (CommandNameRegex().Match(error) is { Success: true } named)
            return named.Groups["name"].Value.ToLowerInvariant();

        var location = LocationRegex().Match(error);
        if (!location.Success)
            return null;

        var script = ServerScript.Find(location.Groups["hash"].Value);
        if (script is null)
            return null;

        var line = script.GetLine(int.Parse(location.Groups["line"].ValueSpan, CultureInfo.InvariantCulture));
        var commands = CallRegex().Matches(line)
            .Select(call => call.Groups["name"].Value.ToLowerInvariant())
            .Distinct(StringComparer.Ordinal);
        var names = string.Join(" or ", commands);
        return names.Length > 0 ? names : null;
    }

    // Matches the command name in an error: "… to run the 'get' command".
    [GeneratedRegex("'(?<name>[A-Za-z|]+)' command", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex CommandNameRegex();

    // Before Redis 7: "(call to f_HASH): @user_script:12: …". Redis 7 and later: "… script: HASH, on @user_script:12."
    [GeneratedRegex(@"(?<hash>[0-9a-f]{40})\b.*?@user_script: ?(?<line>[0-9]{1,6})\b", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex LocationRegex();

    // Matches a command in Lua source code: "redis.call('GET', …)" or "redis.pcall('GET', …)".
    [GeneratedRegex("call\\('(?<name>[A-Za-z]+)'", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex CallRegex();
}
