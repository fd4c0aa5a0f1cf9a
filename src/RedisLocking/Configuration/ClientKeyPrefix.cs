using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Detects the client's own <c>keyPrefix</c> option. The client adds the prefix only to the keys that a script declares. Scripts also derive keys, such
/// as the session of a holder, and would treat a held lock as free if they didn't find them.
/// </summary>
internal static class ClientKeyPrefix
{
    public const string Advice = "the Redis client's keyPrefix option is not supported. Remove it, and set RedisLocking's KeyPrefix option instead";

    public static bool IsSet(ConfigurationOptions options) => (byte[]?)options.KeyPrefix is { Length: > 0 };

    /// <exception cref="ArgumentException">The client has a key prefix.</exception>
    public static void ThrowIfSet(IConnectionMultiplexer connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        if (connection.Configuration?.Contains(",keyPrefix=", StringComparison.Ordinal) == true)
        {
            throw new ArgumentException(
                $"The application's Redis client cannot be used: {Advice}. Alternatively, set ConnectionString so that RedisLocking creates a separate client.",
                nameof(connection));
        }
    }
}
