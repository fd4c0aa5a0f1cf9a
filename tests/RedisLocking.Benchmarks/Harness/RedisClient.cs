using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Optimistic;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Represents a Redis connection. All participants use the same connection settings.</summary>
internal sealed class RedisClient : IAsyncDisposable
{
    // The deadline is long so that a busy machine worsens the results instead of failing the run.
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private RedisClient(string endpoint, ConnectionMultiplexer connection)
    {
        Endpoint = endpoint;
        Connection = connection;
    }

    /// <summary>Gets the server's endpoint as <c>host:port</c>.</summary>
    public string Endpoint { get; }

    public ConnectionMultiplexer Connection { get; }

    public IDatabase Database => Connection.GetDatabase();

    public static async Task<RedisClient> OpenAsync(string endpoint)
    {
        var options = ConfigurationOptions.Parse(endpoint);
        options.ClientName = "RedisLocking.Benchmarks";
        // The harness counts commands with INFO, which the client allows only in admin mode.
        options.AllowAdmin = true;
        options.ConnectTimeout = 10_000;
        options.SyncTimeout = 30_000;
        return new RedisClient(endpoint, await ConnectionMultiplexer.ConnectAsync(options));
    }

    /// <summary>Creates a lock provider with <c>AddRedisLocks</c> on this connection, which the baselines also use.</summary>
    public RedisLockProvider CreateProvider(string keyPrefix, Action<RedisLockOptions>? configure = null)
    {
        var services = new ServiceCollection().AddSingleton<IConnectionMultiplexer>(Connection);
        services.AddRedisLocks(connectionName: null, options =>
        {
            options.KeyPrefix = keyPrefix;
            options.OperationDeadline = Deadline;
            configure?.Invoke(options);
        });
        return (RedisLockProvider)services.BuildServiceProvider().GetRequiredService<ILockProvider>();
    }

    /// <summary>Creates a keyed lock provider as the manual describes.</summary>
    public RedisLockProvider CreateKeyedProvider(string keyPrefix)
    {
        var services = new ServiceCollection().AddKeyedRedisLocking("keyed", _ => Connection, options =>
        {
            options.KeyPrefix = keyPrefix;
            options.OperationDeadline = Deadline;
        });
        return (RedisLockProvider)services.BuildServiceProvider().GetRequiredKeyedService<ILockProvider>("keyed");
    }

    /// <summary>Constructs a lock provider directly, as the manual describes.</summary>
    public RedisLockProvider CreateDirectProvider(string keyPrefix, TimeProvider? time = null) =>
        new(Connection, new RedisLockOptions { KeyPrefix = keyPrefix, OperationDeadline = Deadline }, time);

    public RedisVersionedStore OpenStore(string keyPrefix) => new(Connection, new RedisStoreOptions { KeyPrefix = keyPrefix, OperationDeadline = Deadline });

    /// <summary>Returns the fields of an <c>INFO</c> section.</summary>
    public async Task<Dictionary<string, string>> ReadInfoAsync(string section) =>
        (await Connection.GetServers()[0].InfoAsync(section)).SelectMany(fields => fields).ToDictionary();

    /// <summary>Closes the connection on another thread. Closing waits for the client's reader thread, which might be running the caller.</summary>
    public ValueTask DisposeAsync() => new(Task.Run(Connection.Dispose));
}
