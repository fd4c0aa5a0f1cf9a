using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>Represents the result of <see cref="ConnectionString.Parse"/>.</summary>
/// <param name="Options">The options for the client. If the connection string is malformed, they might have no server.</param>
/// <param name="IsMalformed">A value indicating whether a part of the connection string was ignored because it might contain a password.</param>
internal readonly record struct ParsedConnectionString(ConfigurationOptions Options, bool IsMalformed)
{
    /// <summary>The warning for <see cref="IsMalformed"/>, which follows the name of the setting.</summary>
    public const string MalformedPartWarning =
        "has a part that is neither a valid server address nor an option. The part is ignored, and it isn't shown because it might contain a "
        + $"password. Write {ConnectionString.Formats}, specify the port of each server, and separate options with commas.";
}
