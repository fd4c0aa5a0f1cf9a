using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using RedisLocking.Core.Text;
using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Parses a connection string in the StackExchange.Redis format (<c>host:6379,password=…</c>) or as a URL
/// (<c>redis://user:password@host:6379/0</c>). Error messages never include any part of the string, because it might be a password.
/// </summary>
internal static partial class ConnectionString
{
    /// <summary>The configuration key that ASP.NET Core and Aspire applications use for their Redis connection string.</summary>
    public const string ConfigurationKey = "ConnectionStrings:Redis";

    /// <summary>The supported formats, for messages.</summary>
    public const string Formats = "'host:6379,password=…' or 'redis://user:password@host:6379/0'";

    private const string PasswordOption = "password=";
    private const int DefaultPort = 6379;

    /// <inheritdoc cref="Parse"/>
    public static ConfigurationOptions Read(string text) => Parse(text).Options;

    /// <summary>Parses a connection string. Surrounding quotes and a byte order mark are ignored.</summary>
    /// <exception cref="FormatException">
    /// The string is invalid or ambiguous. The message completes a sentence that starts with the name of the option.
    /// </exception>
    public static ParsedConnectionString Parse(string text)
    {
        var unquoted = SettingValue.Unquote(text);
        try
        {
            var isUrl = unquoted.Contains("://", StringComparison.Ordinal) && SchemePattern().IsMatch(unquoted);
            return isUrl ? ParseUrl(unquoted) : ParseList(unquoted);
        }
        catch (FormatException) when (unquoted != text.Trim() && ParseOrNull(text) is { EndPoints.Count: > 0 })
        {
            // The client accepts the quoted string as a host name. For compatibility, the application starts, and each call fails.
            return new ParsedConnectionString(new ConfigurationOptions(), IsMalformed: true);
        }
    }

    private static ParsedConnectionString ParseUrl(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Host.Length == 0)
        {
            throw new FormatException(
                "it is not an address of the form 'redis://user:password@host:6379/0'. "
                + "Percent-encode special characters in the password, such as '%2C' for a comma.");
        }

        if (uri.Scheme is not ("redis" or "rediss"))
            throw new FormatException("its scheme must be 'redis://', or 'rediss://' for TLS.");
        if (uri.Query.Length > 0 || uri.Fragment.Length > 0)
            throw new FormatException("its URL has a query or a fragment. To specify more settings, use the form 'host:6379,option=value'.");

        // In 'redis://host,password=a@b', the end of the password is parsed as the host.
        if (uri.UserInfo.Contains($",{PasswordOption}", StringComparison.OrdinalIgnoreCase))
            return new ParsedConnectionString(new ConfigurationOptions(), IsMalformed: true);

        var options = new ConfigurationOptions { Ssl = uri.Scheme == "rediss", DefaultDatabase = ParseDatabase(uri) };
        options.EndPoints.Add(uri.DnsSafeHost, uri.IsDefaultPort ? DefaultPort : uri.Port);

        // A password without a user name belongs to the user 'default'. Older servers without users accept it too.
        var credentials = uri.UserInfo.Split(':', 2);
        var user = Uri.UnescapeDataString(credentials[0]);
        if (user is not ("" or "default"))
            options.User = user;
        if (credentials is [_, var password])
            options.Password = Uri.UnescapeDataString(password);
        return new(options, IsMalformed: false);
    }

    private static int? ParseDatabase(Uri uri) => uri.AbsolutePath switch
    {
        "" or "/" => null,
        var path when int.TryParse(path[1..], NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw new FormatException("the path of its URL must be a database number, as in 'redis://host:6379/0'."),
    };

    /// <summary>
    /// Parses the StackExchange.Redis format, but also accepts commas in the password. The client would treat the text after such
    /// a comma as a server, and connect to it.
    /// </summary>
    private static ParsedConnectionString ParseList(string text)
    {
        var parts = text.Split(',');
        var passwordAt = Array.FindIndex(parts, static part => part.TrimStart().StartsWith(PasswordOption, StringComparison.OrdinalIgnoreCase));
        if (passwordAt < 0)
            return ParseWithClient(text);

        var passwordStart = parts[passwordAt].TrimStart()[PasswordOption.Length..];
        var end = passwordAt + 1;
        var hasOpenQuote = passwordStart.StartsWith('"') && !passwordStart.TrimEnd().EndsWith('"');
        var closingQuoteAt = hasOpenQuote ? Array.FindIndex(parts, end, static part => part.TrimEnd().EndsWith('"')) : -1;
        if (closingQuoteAt > 0)
        {
            var quotedPassword = string.Join(',', [passwordStart, .. parts[end..(closingQuoteAt + 1)]]).TrimEnd();
            return ParseWithPassword(parts, passwordAt, closingQuoteAt + 1, quotedPassword[1..^1]);
        }

        // The parts up to the next option are either servers or the rest of the password.
        while (end < parts.Length && !parts[end].Contains('='))
            end++;
        var followingParts = parts[(passwordAt + 1)..end]
            .Select(part => part.Trim())
            .Where(part => part.Length > 0)
            .ToList();
        if (followingParts.TrueForAll(IsServer))
            return ParseWithClient(text);
        if (followingParts.TrueForAll(static part => HostNamePattern().IsMatch(part) || IsServer(part)))
        {
            throw new FormatException(
                "the text after the password's comma could be a server or the rest of the password. "
                + "Write a password with a comma in quotes, 'host:6379,password=\"…\"', and a server with its port.");
        }

        var password = string.Join(',', [passwordStart, .. parts[(passwordAt + 1)..end]]).TrimEnd();
        return ParseWithPassword(parts, passwordAt, end, password);
    }

    private static ParsedConnectionString ParseWithPassword(string[] parts, int passwordAt, int passwordEnd, string password)
    {
        var parsed = ParseWithClient(string.Join(',', [.. parts[..passwordAt], .. parts[passwordEnd..]]));
        parsed.Options.Password = password;
        return parsed;
    }

    private static ParsedConnectionString ParseWithClient(string text)
    {
        var options = ParseOrNull(text) ?? throw new FormatException(
            "it is not of the form 'host:6379,option=value', or has an option or a value that the Redis client does not support. "
            + "A password with a comma needs quotes: 'password=\"…\"'.");
        if (options.EndPoints.Count == 0)
            throw new FormatException($"it has no valid server address. Write {Formats}, and separate options with commas.");

        var isMalformed = MalformedServers.Remove(options, text);
        return new(options, isMalformed);
    }

    // The client's exception is discarded, because its message includes the part that couldn't be parsed.
    private static ConfigurationOptions? ParseOrNull(string text)
    {
        try
        {
            return ConfigurationOptions.Parse(text);
        }
        catch (Exception error) when (error is ArgumentException or FormatException)
        {
            return null;
        }
    }

    // Matches a host with a port, an IP address, or a Unix socket.
    private static bool IsServer(string part) =>
        HostAndPortPattern().IsMatch(part) || IPAddress.TryParse(part, out _) || part.StartsWith("!/", StringComparison.Ordinal);

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9+.-]*://", RegexOptions.NonBacktracking)]
    private static partial Regex SchemePattern();

    [GeneratedRegex(@"^(?:[\w.-]+|\[[0-9A-Fa-f:.%]+\]):\d{1,5}$", RegexOptions.NonBacktracking)]
    private static partial Regex HostAndPortPattern();

    [GeneratedRegex(@"^[\w.-]+$", RegexOptions.NonBacktracking)]
    private static partial Regex HostNamePattern();
}
