using StackExchange.Redis;

namespace RedisLocking.Configuration;

/// <summary>
/// Represents the sources of credentials that can change while the process runs. They're read again each time the library creates a Redis client.
/// </summary>
/// <param name="PasswordFile">The file with the password, if there is one.</param>
/// <param name="ConfigureClient">The application's callback that configures each new client, if there is one.</param>
/// <param name="FindReloadedLogin">
/// A delegate that returns the new login (user name and password) for a connection string if a configuration reload has changed it. Null if the
/// configuration isn't monitored.
/// </param>
internal readonly record struct ClientCredentials(
    string? PasswordFile, Func<ConfigurationOptions, CancellationToken, Task>? ConfigureClient, Func<string, RedisLogin?>? FindReloadedLogin = null)
{
    /// <summary>Gets a value indicating whether a new client might get different credentials than the previous one.</summary>
    public bool CanChange => !AreFromConnectionString || GetReloadedLogin() is not null;

    /// <summary>Gets a value indicating whether the connection string is the only source of the credentials.</summary>
    public bool AreFromConnectionString => PasswordFile is null && ConfigureClient is null;

    /// <summary>Gets the source of the password, for use in messages.</summary>
    public string PasswordSource => this switch
    {
        { ConfigureClient: not null } => nameof(ConfigureClient),
        { PasswordFile: not null } => $"{nameof(PasswordFile)} '{PasswordFile}'",
        _ => "the connection string",
    };

    private string? OriginalConnectionString { get; init; }

    /// <summary>
    /// Returns a copy that looks up reloaded logins by the specified connection string. Each server in a quorum has a separate connection string.
    /// </summary>
    public ClientCredentials ForServer(string connectionString) => this with { OriginalConnectionString = connectionString };

    /// <summary>Returns the login that replaces the one in the connection string, or null if a reload has never changed it.</summary>
    public RedisLogin? GetReloadedLogin() => OriginalConnectionString is null ? null : FindReloadedLogin?.Invoke(OriginalConnectionString);
}
