using System.Reflection;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace RedisLocking.Configuration;

/// <summary>
/// Accesses the <c>sentinelUser</c> and <c>sentinelPassword</c> options. It uses reflection, because they were added in StackExchange.Redis 3.1.13,
/// and this library is compiled against an earlier version. With a client that lacks them, they're never set.
/// </summary>
internal static class SentinelLogin
{
    // The trimmer and the native AOT compiler keep these properties, because the type and the names are constants.
    private static readonly PropertyInfo? UserProperty = typeof(ConfigurationOptions).GetProperty("SentinelUser");
    private static readonly PropertyInfo? PasswordProperty = typeof(ConfigurationOptions).GetProperty("SentinelPassword");

    public static bool IsSupported => PasswordProperty is not null;

    public static bool IsSet(ConfigurationOptions options) => FindUser(options) is not null || FindPassword(options) is not null;

    /// <summary>Returns the user for Sentinels, or null if it isn't set.</summary>
    public static string? FindUser(ConfigurationOptions options) => Find(UserProperty, options);

    /// <summary>Returns the password for Sentinels, or null if it isn't set.</summary>
    public static string? FindPassword(ConfigurationOptions options) => Find(PasswordProperty, options);

    public static void SetUser(ConfigurationOptions options, string? user) => UserProperty?.SetValue(options, user);

    public static void SetPassword(ConfigurationOptions options, string? password) => PasswordProperty?.SetValue(options, password);

    /// <summary>Returns a copy of the options that logs in with the user and the password for Sentinels, where those are set.</summary>
    public static ConfigurationOptions Apply(ConfigurationOptions options)
    {
        var copy = options.Clone();
        if (FindUser(options) is { } user)
            copy.User = user;
        if (FindPassword(options) is { } password)
            copy.Password = password;
        return copy;
    }

    private static string? Find(PropertyInfo? property, ConfigurationOptions options)
    {
        // If the property isn't set, it returns the login of the servers, which might be an access token that expires.
        var withoutServerLogin = options.Clone();
        withoutServerLogin.User = null;
        withoutServerLogin.Password = null;
        withoutServerLogin.Defaults = new DefaultOptionsProvider();
        return (string?)property?.GetValue(withoutServerLogin);
    }
}
