namespace RedisLocking.Configuration;

/// <summary>Defines the members that the options of the lock provider and the versioned store have in common.</summary>
internal interface IRedisOptions
{
    string? ConnectionString { get; set; }

    string KeyPrefix { get; }

    /// <summary>Gets the connection strings of the servers in a quorum, or else <see cref="ConnectionString"/> if it's set.</summary>
    IReadOnlyList<string> ConnectionStrings { get; }

    /// <summary>Gets the errors for the settings in the configuration that would be misread.</summary>
    IReadOnlyList<string> SettingErrors { get; }

    /// <summary>Gets the warnings for the unknown settings in the configuration.</summary>
    IReadOnlyList<string> SettingWarnings { get; }

    /// <summary>
    /// Gets or sets the delegate that returns the new user name and password for a connection string if a configuration reload has changed them
    /// (see <see cref="ReloadedLogins.Find"/>). The value is null if the options aren't registered for dependency injection.
    /// </summary>
    Func<string, RedisLogin?>? FindReloadedLogin { get; set; }
}
