using Medallion.Threading.Redis;
using Microsoft.EntityFrameworkCore;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Locks an email address as an application without RedisLocking would.</summary>
internal sealed class ManualLock(RegistrationGuard guard, IDatabase redis, string keyPrefix)
{
    /// <summary>Runs the work under the lock and returns its result. Returns false if another caller holds the Redis lock.</summary>
    public Task<bool> RunAsync(User user, ShopDb db, Func<Task<bool>> work) => guard switch
    {
        RegistrationGuard.AdvisoryLock => RunWithAdvisoryLockAsync(GetName(user), db, work),
        RegistrationGuard.DistributedLock => RunWithDistributedLockAsync(GetName(user), work),
        RegistrationGuard.None => work(),
        _ => throw new NotSupportedException($"{guard} uses an attribute."),
    };

    private static string GetName(User user) => $"register:{user.Email.Trim().ToLowerInvariant()}";

    private static async Task<bool> RunWithAdvisoryLockAsync(string name, ShopDb db, Func<Task<bool>> work)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.Database.ExecuteSqlAsync($"SELECT pg_advisory_xact_lock(hashtextextended({name}, 0))");
        var result = await work();
        await transaction.CommitAsync();
        return result;
    }

    private async Task<bool> RunWithDistributedLockAsync(string name, Func<Task<bool>> work)
    {
        await using var handle = await new RedisDistributedLock($"{keyPrefix}:distributedlock:{{{name}}}", redis).TryAcquireAsync();
        return handle is not null && await work();
    }
}
