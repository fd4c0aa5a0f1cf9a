using Medallion.Threading.Redis;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using StackExchange.Redis;
using IDbContextTransaction = Microsoft.EntityFrameworkCore.Storage.IDbContextTransaction;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Locks an email address as an application without RedisLocking would.</summary>
internal sealed class ManualLock(RegistrationGuard guard, IDatabase redis, string keyPrefix)
{
    /// <summary>Runs the work under the lock and returns its result. Returns false if another caller holds the Redis lock or saved first.</summary>
    public Task<bool> RunAsync(User user, ShopDb db, Func<Task<bool>> work) => guard switch
    {
        RegistrationGuard.AdvisoryLock or RegistrationGuard.AdvisoryLockWithoutSavepoint => RunWithAdvisoryLockAsync(GetName(user), db, work),
        RegistrationGuard.DistributedLock => RunWithDistributedLockAsync(GetName(user), work),
        RegistrationGuard.UniqueIndex => RunWithUniqueIndexAsync(work),
        RegistrationGuard.None => work(),
        _ => throw new NotSupportedException($"{guard} uses an attribute."),
    };

    private static string GetName(User user) => $"register:{user.Email.Trim().ToLowerInvariant()}";

    private static async Task<bool> RunWithUniqueIndexAsync(Func<Task<bool>> work)
    {
        try
        {
            return await work();
        }
        catch (DbUpdateException failure) when (failure.InnerException is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation })
        {
            return false;
        }
    }

    private Task<IDbContextTransaction> BeginTransactionAsync(ShopDb db)
    {
        db.Database.AutoSavepointsEnabled = guard == RegistrationGuard.AdvisoryLock;
        return db.Database.BeginTransactionAsync();
    }

    private async Task<bool> RunWithAdvisoryLockAsync(string name, ShopDb db, Func<Task<bool>> work)
    {
        await using var transaction = await BeginTransactionAsync(db);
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
