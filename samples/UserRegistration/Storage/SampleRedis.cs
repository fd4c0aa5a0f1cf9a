using StackExchange.Redis;

namespace UserRegistration.Storage;

/// <summary>
/// Provides access to a sample's data in Redis. Every call has a timeout, so that an unresponsive server can't block a request indefinitely.
/// </summary>
public sealed class SampleRedis(IConnectionMultiplexer connection, KeySpace keys)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    public RedisKey GetKey(string name) => keys.AddPrefix(name);

    public async Task<T> CallAsync<T>(Func<IDatabase, Task<T>> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        var result = await call(connection.GetDatabase()).WaitAsync(CallTimeout);

        // StackExchange.Redis 1.2 runs continuations on the thread that reads replies. Yield so that the caller doesn't block that thread.
        await Task.Yield();
        return result;
    }
}
