using RedisLocking.Optimistic;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>A connection. Every one of a run has the same settings, ours and the baselines'.</summary>
internal sealed class RedisClient : IAsyncDisposable
{
    // A machine that is busy with something else makes figures worse, and must not end the run.
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private RedisClient(ConnectionMultiplexer connection) => Connection = connection;

    public ConnectionMultiplexer Connection { get; }

    public IDatabase Database => Connection.GetDatabase();

    public static async Task<RedisClient> OpenAsync(string endpoint)
    {
        var options = ConfigurationOptions.Parse(endpoint);
        options.ClientName = "RedisLocking.Benchmarks";
        // INFO counts the commands, and the client sends it in this mode only.
        options.AllowAdmin = true;
        options.ConnectTimeout = 10_000;
        options.SyncTimeout = 30_000;
        return new RedisClient(await ConnectionMultiplexer.ConnectAsync(options));
    }

    /// <summary>A provider on this connection, which baselines use too.</summary>
    public RedisLockProvider Provide(string keyPrefix, TimeProvider? time = null, Action<RedisLockOptions>? configure = null)
    {
        // The turns are those of AddRedisLocks.
        var options = new RedisLockOptions { KeyPrefix = keyPrefix, OperationDeadline = Deadline, MaxTurn = TimeSpan.FromMilliseconds(25) };
        configure?.Invoke(options);
        return new RedisLockProvider(Connection, options, time);
    }

    public RedisVersionedStore OpenStore(string keyPrefix) => new(Connection, new RedisStoreOptions { KeyPrefix = keyPrefix, OperationDeadline = Deadline });

    /// <summary>The fields of a section of <c>INFO</c>.</summary>
    public async Task<Dictionary<string, string>> ReadInfoAsync(string section) =>
        (await Connection.GetServers()[0].InfoAsync(section)).SelectMany(fields => fields).ToDictionary();

    /// <summary>Closes the connection. On a thread of its own: closing waits for the client's reader, on which awaits go on.</summary>
    public ValueTask DisposeAsync() => new(Task.Run(Connection.Dispose));
}
