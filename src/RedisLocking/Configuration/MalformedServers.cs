using System.Net;
using System.Net.Sockets;
using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Removes the parts of a parsed connection string that might be misplaced credentials. StackExchange.Redis accepts almost any string as a host
/// name, such as <c>user:password@host</c>. It would send that name to the DNS server and include it in its exceptions.
/// </summary>
internal static class MalformedServers
{
    private const string PasswordKeyword = "password";

    /// <summary>Removes the malformed parts, and returns whether there were any.</summary>
    /// <param name="options">The parsed options.</param>
    /// <param name="text">The comma-separated list that was parsed.</param>
    public static bool Remove(ConfigurationOptions options, string text)
    {
        var entries = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var hasUserInfo = entries.Any(HasUserInfo);
        var foundMalformedEntry = false;

        // Tracks whether the current entry might be the rest of a password, like "b" in "host,password=a,b". This applies only if a server precedes
        // the password. In "password=a,host", "host" is treated as a server.
        var followsPassword = false;
        List<EndPoint> servers = [];
        foreach (var entry in entries)
        {
            if (IsOption(entry))
            {
                foundMalformedEntry |= HasMisplacedPassword(entry);
                followsPassword = servers.Count > 0 && entry.StartsWith(PasswordKeyword, StringComparison.OrdinalIgnoreCase);
                continue;
            }

            // If a password contains commas, its fragments look like host names without a port.
            var endPoint = EndPointCollection.TryParse(entry);
            var isHostWithoutPort = endPoint is DnsEndPoint { Port: 0 };
            var mightBeFragment = isHostWithoutPort && (hasUserInfo || foundMalformedEntry || followsPassword);
            if (IsValid(endPoint) && !mightBeFragment)
                servers.Add(endPoint!);
            else
                foundMalformedEntry = true;
        }

        if (foundMalformedEntry)
            RemoveMalformedParts(options, servers);
        return foundMalformedEntry;
    }

    // Detects credentials in front of a server, as in "user:password@host".
    private static bool HasUserInfo(string entry) => !IsOption(entry) && entry.Contains('@') && !IsValid(EndPointCollection.TryParse(entry));

    private static bool IsValid(EndPoint? endPoint) => endPoint switch
    {
        IPEndPoint => true,
        DnsEndPoint { Host: var host } => host.All(IsHostCharacter) && !host.Equals(PasswordKeyword, StringComparison.OrdinalIgnoreCase),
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
}
