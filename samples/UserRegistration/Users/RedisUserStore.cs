using System.Text.Json;
using Microsoft.Extensions.Options;
using RedisLocking;
using StackExchange.Redis;
using UserRegistration.Demonstration;
using UserRegistration.Points;
using UserRegistration.Storage;

namespace UserRegistration.Users;

/// <summary>
/// Stores the rows for each name in a Redis list, and the unsent grants in a hash. Both are written in one transaction. With the fence enabled,
/// Redis executes it only if the writer still holds the lock.
/// </summary>
public sealed class RedisUserStore(SampleRedis redis, IOptions<RegistrationOptions> options) : IUserStore
{
    private readonly bool _usesFence = options.Value is { UseLock: true, UseFence: true };
    private readonly RedisKey _unsent = redis.GetKey("points-unsent");

    public async Task<IReadOnlyList<User>> FindAsync(UserName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var rows = await redis.CallAsync(database => database.ListRangeAsync(GetKey(name)));
        return [.. rows.Select(row => JsonSerializer.Deserialize<User>((string)row!)!)];
    }

    public async Task<bool> AddAsync(UserName name, User user, PointsGrant grant, RegistrationResponse registered, ILockLease lease)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(grant);
        ArgumentNullException.ThrowIfNull(lease);

        // The transaction is aborted if the lease was lost or concurrently renewed. Retry, because the next guard throws if it was lost.
        bool executed;
        do
            executed = await redis.CallAsync(database => TryAddAsync(database.CreateTransaction(), name, user, grant, lease));
        while (!executed);
        return true;
    }

    public async Task<IReadOnlyList<PointsGrant>> GetUnsentGrantsAsync()
    {
        var unsent = await redis.CallAsync(database => database.HashGetAllAsync(_unsent));
        return [.. unsent.Select(grant => new PointsGrant(Guid.Parse((string)grant.Name!), (int)grant.Value))];
    }

    public Task MarkSentAsync(PointsGrant grant)
    {
        ArgumentNullException.ThrowIfNull(grant);
        return redis.CallAsync(database => database.HashDeleteAsync(_unsent, grant.UserId.ToString()));
    }

    private async Task<bool> TryAddAsync(ITransaction transaction, UserName name, User user, PointsGrant grant, ILockLease lease)
    {
        if (_usesFence)
            await lease.GuardAsync(transaction);
        _ = transaction.ListRightPushAsync(GetKey(name), JsonSerializer.Serialize(user));
        _ = transaction.HashSetAsync(_unsent, grant.UserId.ToString(), grant.Points);
        return await transaction.ExecuteAsync();
    }

    private RedisKey GetKey(UserName name) => redis.GetKey($"users:{name.Normalized}");
}
