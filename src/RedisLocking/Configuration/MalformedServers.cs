using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Removes the parts of a parsed connection string that might be misplaced credentials. StackExchange.Redis accepts almost any string as a host
/// name, such as <c>user:password@host</c>. It would send that name to the DNS server and include it in its exceptions.
/// </summary>
internal static partial class MalformedServers
{
    private const string PasswordKeyword = "password";

    private static readonly string[] PasswordOptions = [PasswordKeyword, "sentinelPassword"];

    /// <summary>Removes the malformed parts, and returns whether there were any.</summary>
    /// <param name="options">The parsed options.</param>
    /// <param name="text">The comma-separated list that was parsed.</param>
    public static bool Remove(ConfigurationOptions options, string text)
    {
        var untrimmedEntries = text.Split(',').Where(entry => !string.IsNullOrWhiteSpace(entry)).ToArray();
        var entries = Array.ConvertAll(untrimmedEntries, entry => entry.Trim());
        var foundMalformedEntry = false;
        var foundAddress = false;

        // The end of a misplaced password is unknown, so any later entry might be a part of it. With "user:password@host", so might a preceding one.
        var mightHaveMisplacedPassword = entries.Any(HasUserInfo);

        // Tracks whether the current entry might be the rest of a password, like "b" in "host,password=a,b". This applies only if an address precedes
        // the password. In "password=a,host", "host" is treated as a server.
        var followsPassword = false;
        List<EndPoint> servers = [];
        foreach (var (index, entry) in entries.Index())
        {
            if (IsOption(entry))
            {
                var hasMisplacedPassword = HasMisplacedPassword(entry);
                foundMalformedEntry |= hasMisplacedPassword;
                mightHaveMisplacedPassword |= hasMisplacedPassword;
                var isPassword = entry.StartsWith(PasswordKeyword, StringComparison.OrdinalIgnoreCase);
                followsPassword = foundAddress && isPassword && !IsCompletePassword(entries, entry) && !IsSeparatedBySpaces(untrimmedEntries, index);
                continue;
            }

            foundAddress = true;
            var endPoint = EndPointCollection.TryParse(entry);
            var mightBeFragment = IsHostWithoutPort(endPoint) && (mightHaveMisplacedPassword || followsPassword);
            if (IsValid(endPoint) && !mightBeFragment)
            {
                servers.Add(endPoint!);
                continue;
            }

            foundMalformedEntry = true;
            mightHaveMisplacedPassword |= followsPassword || !IsAddressWithUnsetVariable(entry);
        }

        if (foundMalformedEntry)
            RemoveMalformedParts(options, servers);
        return foundMalformedEntry;
    }

    // If a password contains commas, its fragments look like host names without a port.
    private static bool IsHostWithoutPort(EndPoint? endPoint) => endPoint is DnsEndPoint { Port: 0 };

    // A password option can be repeated for each server. It's complete if any of its occurrences is followed by an entry that can't be a fragment.
    private static bool IsCompletePassword(string[] entries, string option) =>
        entries[^1] == option || entries.Zip(entries.Skip(1)).Any(pair => pair.First == option && IsOptionOrServerWithPort(pair.Second));

    private static bool IsOptionOrServerWithPort(string entry) =>
        IsOption(entry) || EndPointCollection.TryParse(entry) is DnsEndPoint { Port: > 0 } or IPEndPoint { Port: > 0 };

    // In "a, password = x, b", a space follows each comma, which distinguishes the separators from a comma in the password.
    private static bool IsSeparatedBySpaces(string[] untrimmedEntries, int startIndex) =>
        untrimmedEntries.Skip(startIndex).All(entry => char.IsWhiteSpace(entry[0]));

    // Detects an address in which a variable is empty or wasn't expanded, such as ":6379" or "${REDIS_HOST}:6379".
    private static bool IsAddressWithUnsetVariable(string entry) =>
        !entry.Contains(PasswordKeyword, StringComparison.OrdinalIgnoreCase) && PartialAddressPattern().IsMatch(VariablePattern().Replace(entry, ""));

    // Detects credentials in front of a server, as in "user:password@host".
    private static bool HasUserInfo(string entry) => !IsOption(entry) && entry.Contains('@') && !IsValid(EndPointCollection.TryParse(entry));

    private static bool IsValid(EndPoint? endPoint) => endPoint switch
    {
        IPEndPoint => true,
        DnsEndPoint { Host: var host } => host.All(IsHostCharacter) && !PasswordOptions.Contains(host, StringComparer.OrdinalIgnoreCase),
        UnixDomainSocketEndPoint => IsValidSocketPath(endPoint.ToString()!),
        _ => false,
    };

    // An absolute path or an abstract socket name ("@name") can contain '@'. In any other path, it suggests "password@host".
    private static bool IsValidSocketPath(string path) => path is ['/' or '@', ..] || !path.Contains('@');

    private static void RemoveMalformedParts(ConfigurationOptions options, List<EndPoint> servers)
    {
        foreach (var endPoint in options.EndPoints.Except(servers).ToList())
            options.EndPoints.Remove(endPoint);

        // These options appear in messages, so they must not contain a password.
        options.ServiceName = RemovePassword(options.ServiceName);
        options.ClientName = RemovePassword(options.ClientName);
        options.SslHost = RemovePassword(options.SslHost);
        options.User = RemovePassword(options.User);
        SentinelLogin.SetUser(options, RemovePassword(SentinelLogin.FindUser(options)));
    }

    private static bool IsHostCharacter(char character) => char.IsLetterOrDigit(character) || character is '.' or '-' or '_';

    private static bool IsOption(string entry) => entry.IndexOf('=') > 0;

    // Detects a separator other than a comma, as in "serviceName=main;password=secret". Options such as sentinelPassword are valid.
    private static bool HasMisplacedPassword(string option)
    {
        var name = option[..option.IndexOf('=')].TrimEnd();
        var isPasswordOption = name.EndsWith(PasswordKeyword, StringComparison.OrdinalIgnoreCase);
        return !isPasswordOption && IndexOfPassword(option) > 0;
    }

    private static string? RemovePassword(string? value)
    {
        if (value is null)
            return null;

        var index = IndexOfPassword(value);
        return index >= 0 ? value[..index] : value;
    }

    private static int IndexOfPassword(string text) => text.IndexOf($"{PasswordKeyword}=", StringComparison.OrdinalIgnoreCase);

    // Matches ${NAME}, $(NAME), $NAME and %NAME%.
    [GeneratedRegex(@"\$\{[^}]*\}|\$\(\w+\)|\$[A-Z_][A-Z0-9_]*|%\w+%", RegexOptions.NonBacktracking)]
    private static partial Regex VariablePattern();

    [GeneratedRegex(@"^[\w.-]*(?::\d{0,5})?$", RegexOptions.NonBacktracking)]
    private static partial Regex PartialAddressPattern();
}
