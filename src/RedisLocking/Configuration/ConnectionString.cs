using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using RedisLocking.Core.Text;
using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Parses a connection string: either the form of StackExchange.Redis, <c>host:6379,password=…</c>, or a URL,
/// <c>redis://user:password@host:6379/0</c>. No message repeats a part of it, because that part may be a password.
/// </summary>
internal static partial class ConnectionString
{
    /// <summary>The configuration key that ASP.NET Core and Aspire use for the connection string of an application's Redis.</summary>
    public const string ConfigurationKey = "ConnectionStrings:Redis";

    /// <summary>The supported formats, for messages.</summary>
    public const string Formats = "'host:6379,password=…' or 'redis://user:password@host:6379/0'";

    private const string PasswordOption = "password=";
    private const int DefaultPort = 6379;

    /// <inheritdoc cref="Parse"/>
    public static ConfigurationOptions Read(string text) => Parse(text).Options;

    /// <summary>Parses a connection string. Surrounding quotes and a byte order mark are ignored.</summary>
    /// <exception cref="FormatException">
    /// The text is invalid or ambiguous. The message is the end of a sentence that begins with the name of the option.
    /// </exception>
    public static ParsedConnectionString Parse(string text)
    {
        var unquoted = SettingValue.Unquote(text);
        try
        {
            var isUrl = unquoted.Contains("://", StringComparison.Ordinal) && Scheme().IsMatch(unquoted);
            return isUrl ? ParseUrl(unquoted) : ParseList(unquoted);
        }
        catch (FormatException) when (unquoted != text.Trim() && ParseOrNull(text) is { EndPoints.Count: > 0 })
        {
            // The client accepts the quoted string as a host name. For compatibility, the application starts, and each call fails.
            return new(new ConfigurationOptions(), IsMalformed: true);
        }
    }

    private static ParsedConnectionString ParseUrl(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Host.Length == 0)
            throw new FormatException("it is not an address of the form 'redis://user:password@host:6379/0'. Write special characters of the password as in '%2C' for a comma.");
        if (address.Scheme is not ("redis" or "rediss"))
            throw new FormatException("its address begins with neither 'redis://' nor 'rediss://', which is for TLS.");
        if (address.Query.Length > 0 || address.Fragment.Length > 0)
            throw new FormatException("its address continues after the database. For more settings, use the form 'host:6379,option=value'.");

        // In 'redis://host,password=a@b', the end of the password is parsed as the host.
        if (address.UserInfo.Contains($",{PasswordOption}", StringComparison.OrdinalIgnoreCase))
            return new(new ConfigurationOptions(), IsMalformed: true);

        var options = new ConfigurationOptions { Ssl = address.Scheme == "rediss", DefaultDatabase = Database(address) };
        options.EndPoints.Add(address.DnsSafeHost, address.IsDefaultPort ? DefaultPort : address.Port);

        // A password without a user name belongs to the user 'default'. Older servers without users accept it too.
        var credentials = address.UserInfo.Split(':', 2);
        if (Uri.UnescapeDataString(credentials[0]) is { Length: > 0 } user && user != "default")
            options.User = user;
        if (credentials is [_, var password])
            options.Password = Uri.UnescapeDataString(password);
        return new(options, IsMalformed: false);
    }

    private static int? Database(Uri address) => address.AbsolutePath switch
    {
        "" or "/" => null,
        var path when int.TryParse(path[1..], NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw new FormatException("the path of its address is not the number of a database, as in 'redis://host:6379/0'."),
    };

    /// <summary>
    /// Parses the client's own form, but also accepts commas in the password. The client would regard the text after such
    /// a comma as a server, and connect to it.
    /// </summary>
    private static ParsedConnectionString ParseList(string text)
    {
        var parts = text.Split(',');
        var at = Array.FindIndex(parts, static part => part.TrimStart().StartsWith(PasswordOption, StringComparison.OrdinalIgnoreCase));
        if (at < 0)
            return ParseWithClient(text);

        var begin = parts[at].TrimStart()[PasswordOption.Length..];
        var end = at + 1;
        if (begin.StartsWith('"') && !begin.TrimEnd().EndsWith('"') && Array.FindIndex(parts, end, static part => part.TrimEnd().EndsWith('"')) is var last and > 0)
            return ParseWithPassword(parts, at, last + 1, string.Join(',', [begin, .. parts[end..(last + 1)]]).TrimEnd()[1..^1]);

        while (end < parts.Length && !parts[end].Contains('='))
            end++;
        var behind = parts[(at + 1)..end].Select(part => part.Trim()).Where(part => part.Length > 0).ToList();
        if (behind.TrueForAll(IsServer))
            return ParseWithClient(text);
        if (behind.TrueForAll(static part => HostName().IsMatch(part) || IsServer(part)))
            throw new FormatException("after the password comes a comma and what may be a server or the rest of the password. Write a password with a comma in quotes, 'host:6379,password=\"…\"', and a server with its port.");
        return ParseWithPassword(parts, at, end, string.Join(',', [begin, .. parts[(at + 1)..end]]).TrimEnd());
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
            "it is not of the form 'host:6379,option=value', or has an option or a value that the Redis client does not know. A password with a comma needs quotes: 'password=\"…\"'.");
        if (options.EndPoints.Count == 0)
            throw new FormatException($"it has no valid server address. Write {Formats}, and separate options with commas.");

        var isMalformed = MalformedServers.Remove(options, text);
        return new(options, isMalformed);
    }

    // The client's exception is not passed on, because it repeats the part that it could not read.
    private static ConfigurationOptions? ParseOrNull(string text)
    {
        try
        {
            return ConfigurationOptions.Parse(text);
        }
        catch (Exception unreadable) when (unreadable is ArgumentException or FormatException)
        {
            return null;
        }
    }

    // A host with a port, an IP address, or a Unix socket.
    private static bool IsServer(string part) => HostAndPort().IsMatch(part) || IPAddress.TryParse(part, out _) || part.StartsWith("!/", StringComparison.Ordinal);

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9+.-]*://", RegexOptions.NonBacktracking)]
    private static partial Regex Scheme();

    [GeneratedRegex(@"^(?:[\w.-]+|\[[0-9A-Fa-f:.%]+\]):\d{1,5}$", RegexOptions.NonBacktracking)]
    private static partial Regex HostAndPort();

    [GeneratedRegex(@"^[\w.-]+$", RegexOptions.NonBacktracking)]
    private static partial Regex HostName();
}
