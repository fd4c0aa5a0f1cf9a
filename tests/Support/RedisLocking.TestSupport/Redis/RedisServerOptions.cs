namespace RedisLocking.TestSupport;

/// <summary>Specifies how to start a <see cref="RedisServer"/>.</summary>
public sealed record RedisServerOptions
{
    /// <summary>Gets the password that clients must provide. By default, no password is required.</summary>
    public string? Password { get; init; }

    /// <summary>Gets a value indicating whether writes survive a restart. By default, a restarted server is empty.</summary>
    public bool AppendOnly { get; init; }

    /// <summary>Gets a fixed loopback port, for a test that needs the port before the server starts. By default, a free port is selected.</summary>
    public int? Port { get; init; }

    /// <summary>Gets additional redis-server arguments, such as <c>--maxmemory</c> and <c>1mb</c>.</summary>
    public IReadOnlyList<string> ExtraArguments { get; init; } = [];

    /// <summary>
    /// Gets the configuration file lines for running the server as a Sentinel, or null for a regular server. A Sentinel saves its state in that file,
    /// so the state survives a restart.
    /// </summary>
    public IReadOnlyList<string>? SentinelConfiguration { get; init; }
}
