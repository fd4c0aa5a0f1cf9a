using System.Collections.Concurrent;
using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Represents the user name and password in a connection string. This isn't a record, because a record's <c>ToString</c> would reveal the password.
/// </summary>
internal sealed class RedisLogin(ConfigurationOptions source)
{
    private readonly string? _user = source.User;
    private readonly string? _password = source.Password;

    public bool Matches(ConfigurationOptions options) => options.User == _user && options.Password == _password;

    public void ApplyTo(ConfigurationOptions options)
    {
        options.User = _user;
        options.Password = _password;
    }
}

/// <summary>
/// Stores the user names and passwords that changed when the configuration was reloaded. The key is the connection string that was used at startup.
/// </summary>
internal sealed class ReloadedLogins
{
    private readonly ConcurrentDictionary<string, RedisLogin> _logins = new(StringComparer.Ordinal);

    /// <summary>Returns the current login for a connection string, or null if it has never changed.</summary>
    public RedisLogin? Find(string originalConnectionString) => _logins.GetValueOrDefault(originalConnectionString);

    /// <summary>Records the login of a reloaded connection string, and returns whether it differs from the previous login.</summary>
    public bool Update(string originalConnectionString, ConfigurationOptions reloaded)
    {
        var previous = Find(originalConnectionString) ?? new RedisLogin(ConnectionString.ParseOptions(originalConnectionString));
        if (previous.Matches(reloaded))
            return false;

        _logins[originalConnectionString] = new RedisLogin(reloaded);
        return true;
    }
}
