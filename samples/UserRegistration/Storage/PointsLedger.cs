using System.Collections.Concurrent;

namespace UserRegistration.Storage;

/// <summary>Stores each user's points. A grant sets the balance instead of adding to it, so it's idempotent.</summary>
public interface IPointsLedger
{
    Task GrantAsync(Guid userId, int points);

    /// <summary>Returns a user's points, or 0 if the user has none.</summary>
    Task<int> GetBalanceAsync(Guid userId);

    /// <summary>Returns the sum of all users' points.</summary>
    Task<long> GetTotalAsync();
}

public sealed class MemoryPointsLedger : IPointsLedger
{
    private readonly ConcurrentDictionary<Guid, int> _points = new();

    public Task GrantAsync(Guid userId, int points)
    {
        _points[userId] = points;
        return Task.CompletedTask;
    }

    public Task<int> GetBalanceAsync(Guid userId) => Task.FromResult(_points.GetValueOrDefault(userId));

    public Task<long> GetTotalAsync() => Task.FromResult(_points.Values.Sum(points => (long)points));
}

public sealed class RedisPointsLedger(SampleRedis redis) : IPointsLedger
{
    private readonly StackExchange.Redis.RedisKey _key = redis.GetKey("points");

    public Task GrantAsync(Guid userId, int points) =>
        redis.CallAsync(database => database.HashSetAsync(_key, userId.ToString(), points));

    public async Task<int> GetBalanceAsync(Guid userId) =>
        (int)await redis.CallAsync(database => database.HashGetAsync(_key, userId.ToString()));

    public async Task<long> GetTotalAsync()
    {
        var balances = await redis.CallAsync(database => database.HashValuesAsync(_key));
        return balances.Sum(points => (long)points);
    }
}
