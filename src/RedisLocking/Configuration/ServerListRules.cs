using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Rejects a comma-separated connection string in which a password might be mistaken for something else. StackExchange.Redis accepts almost any string
/// as a host name, such as <c>user:password@host</c>. It would send that name to the DNS server and include it in its exceptions.
/// </summary>
internal static partial class ServerListRules
{
    private const string PasswordKeyword = "password";
    private const string NotShown = "The part isn't shown, because it might contain a password.";

    private static readonly string[] PasswordOptions = [PasswordKeyword, "sentinelPassword"];

    /// <exception cref="FormatException">An entry is invalid. The message completes a sentence that starts with the name of the option.</exception>
    public static void Validate(string text)
    {
        var hasServer = false;

        // After a server with a port, or after the password, a name without a port is more likely a password or its rest than another server.
        var requiresPort = false;
        foreach (var entry in text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (IsOption(entry))
            {
                ValidateOption(entry);
                requiresPort |= hasServer && entry.StartsWith(PasswordKeyword, StringComparison.OrdinalIgnoreCase);
                continue;
            }

            var server = ParseServer(entry);
            if (requiresPort && IsBareName(server, entry))
            {
                throw new FormatException(
                    $"it has a part that could be a password or a server without a port. {NotShown} "
                    + "Write a password as 'password=…', in quotes if it has a comma, and specify the port of each server.");
            }

            hasServer = true;
            requiresPort |= server is DnsEndPoint { Port: > 0 } or IPEndPoint { Port: > 0 } or UnixDomainSocketEndPoint;
        }
    }

    // The client treats any name that starts with '$' as a command to rename, even the start of "${HOST}:pass=word".
    private static bool IsOption(string entry) => OptionPattern().IsMatch(entry);

    // Detects a separator other than a comma, as in "serviceName=main;password=secret". Options such as serviceName appear in messages.
    private static void ValidateOption(string option)
    {
        var name = option[..option.IndexOf('=')].TrimEnd();
        var isPasswordOption = name.EndsWith(PasswordKeyword, StringComparison.OrdinalIgnoreCase);
        if (!isPasswordOption && option.Contains($"{PasswordKeyword}=", StringComparison.OrdinalIgnoreCase))
            throw new FormatException("it has 'password=' inside the value of another option. Separate options with commas.");
    }

    private static EndPoint ParseServer(string entry)
    {
        if (EndPointCollection.TryParse(entry) is { } server && IsValid(server))
            return server;

        throw new FormatException(
            $"it has a part that is neither a valid server address nor an option. {NotShown} "
            + $"Write {ConnectionString.Formats}, separate options with commas, and check that any reference to a variable was resolved.");
    }

    // The client parses a number, such as a numeric password, as an IP address.
    private static bool IsBareName(EndPoint server, string entry) => server is DnsEndPoint { Port: 0 } || entry.All(char.IsAsciiDigit);

    private static bool IsValid(EndPoint server) => server switch
    {
        IPEndPoint => true,
        DnsEndPoint { Host: var host } => host.All(IsHostCharacter) && !PasswordOptions.Contains(host, StringComparer.OrdinalIgnoreCase),
        UnixDomainSocketEndPoint => IsValidSocketPath(server.ToString()!),
        _ => false,
    };

    // An absolute path or an abstract socket name ("@name") can contain '@'. In any other path, it suggests "password@host".
    private static bool IsValidSocketPath(string path) => path is ['/' or '@', ..] || !path.Contains('@');

    private static bool IsHostCharacter(char character) => char.IsLetterOrDigit(character) || character is '.' or '-' or '_';

    [GeneratedRegex(@"^\$?[\w.-]+\s*=", RegexOptions.NonBacktracking)]
    private static partial Regex OptionPattern();
}
