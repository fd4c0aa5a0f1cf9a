using StackExchange.Redis;

namespace RedisLocking.TestApi;

/// <summary>Detects concurrent requests across all application instances by using a counter in Redis.</summary>
internal sealed class ConcurrencyDetector(IConnectionMultiplexer redis)
{
    /// <summary>Returns 200 if no other request was in progress, and 500 otherwise.</summary>
    public async Task<IResult> CheckAsync()
    {
        var database = redis.GetDatabase();
        var activeRequests = await database.StringIncrementAsync("presence");
        await Task.Yield();
        await database.StringDecrementAsync("presence");
        return activeRequests == 1 ? Results.Ok() : Results.StatusCode(StatusCodes.Status500InternalServerError);
    }
}

/// <summary>Represents a request body from which a lock name is read.</summary>
internal sealed record Named(string Name);
