using StackExchange.Redis;

namespace DuplicateRegistrations.Registrations;

/// <summary>Represents the Redis server that all processes share. The job's keys have a unique prefix and are deleted on disposal.</summary>
internal sealed class SharedRedis : IAsyncDisposable
{
    private const int KeysPerCommand = 1_000;

    private readonly ConnectionMultiplexer _connection;
    private readonly string _keyPrefix = $"duplicate-registrations:{Guid.NewGuid():N}";

    private SharedRedis(ConnectionMultiplexer connection, string endpoint)
    {
        _connection = connection;
        Endpoint = endpoint;
    }

    public string Endpoint { get; }

    /// <exception cref="RedisUnreachableException">The server doesn't respond or requires a password.</exception>
    public static async Task<SharedRedis> ConnectAsync(string endpoint)
    {
        try
        {
            var connection = await ConnectionMultiplexer.ConnectAsync($"{endpoint},connectRetry=1");
            return new SharedRedis(connection, endpoint);
        }
        catch (RedisException failure)
        {
            throw new RedisUnreachableException($"Cannot connect to Redis at {endpoint}: {failure.Message}");
        }
    }

    public string NewKeySpace(string name) => $"{_keyPrefix}:{name}";

    /// <summary>Counts the held locks, which are all lock keys except the permanent fencing token counter.</summary>
    public int CountLocks(string keySpace)
    {
        var prefix = $"{keySpace}:locks:";
        return ScanKeys(prefix).Count(key => !key.ToString().StartsWith($"{prefix}token", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        using (_connection)
        {
            foreach (var keys in ScanKeys(_keyPrefix).Chunk(KeysPerCommand))
                await _connection.GetDatabase().KeyDeleteAsync(keys);
        }
    }

    // IServer.Keys uses SCAN, which doesn't block a shared server. The prefix contains no pattern characters, so it needs no escaping.
    private IEnumerable<RedisKey> ScanKeys(string keyPrefix) =>
        _connection.GetServer(_connection.GetEndPoints()[0]).Keys(pattern: $"{keyPrefix}*", pageSize: KeysPerCommand);
}

/// <summary>The exception that is thrown when the job can't connect to Redis.</summary>
internal sealed class RedisUnreachableException(string message) : Exception(message);
