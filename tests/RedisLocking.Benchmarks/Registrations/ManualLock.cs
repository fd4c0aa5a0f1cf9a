using Medallion.Threading.Redis;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using RedisLocking.Benchmarks.Participants;
using StackExchange.Redis;
using IDbContextTransaction = Microsoft.EntityFrameworkCore.Storage.IDbContextTransaction;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Locks an email address or a product as an application without RedisLocking would.</summary>
internal sealed class ManualLock(RegistrationGuard guard, IDatabase redis, string keyPrefix)
{
    private readonly DistributedLockParticipant _pollingLocks = new(redis, keyPrefix, LockKind.Mutex, hasShortPauses: true);

    private bool UsesAdvisoryLock => guard is RegistrationGuard.AdvisoryLock or RegistrationGuard.AdvisoryLockWithoutSavepoint;

    /// <summary>Runs the work under the lock and returns its result. Returns false if another caller holds the Redis lock or saved first.</summary>
    public Task<bool> RunAsync(User user, ShopDb db, Func<Task<bool>> work) => guard switch
    {
        RegistrationGuard.AdvisoryLock or RegistrationGuard.AdvisoryLockWithoutSavepoint => RunWithAdvisoryLockAsync(GetName(user), db, work),
        RegistrationGuard.DistributedLock => RunWithDistributedLockAsync(GetName(user), work),
        RegistrationGuard.UniqueIndex => RunWithUniqueIndexAsync(work),
        RegistrationGuard.None => work(),
        _ => throw new NotSupportedException($"{guard} can't run a registration handler."),
    };

    /// <summary>Runs the work like <see cref="RunAsync"/>, but returns false instead of waiting for an advisory lock.</summary>
    public Task<bool> TryRunAsync(User user, ShopDb db, Func<Task<bool>> work) =>
        UsesAdvisoryLock ? TryRunWithAdvisoryLockAsync(GetName(user), db, work) : RunAsync(user, db, work);

    /// <summary>Waits for the lock of a product, and runs the work. With a row lock, the work's query must acquire the lock.</summary>
    public async Task RunForProductAsync(int productId, ShopDb db, Func<Task> work)
    {
        if (guard == RegistrationGuard.DistributedLock)
        {
            await using var handle = await _pollingLocks.AcquireAsync($"product:{productId}", CancellationToken.None);
            await work();
            return;
        }

        await using var transaction = await BeginTransactionAsync(db);
        if (UsesAdvisoryLock)
            await db.Database.ExecuteSqlAsync($"SELECT pg_advisory_xact_lock({productId})");
        await work();
        await transaction.CommitAsync();
    }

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

    private async Task<bool> TryRunWithAdvisoryLockAsync(string name, ShopDb db, Func<Task<bool>> work)
    {
        await using var transaction = await BeginTransactionAsync(db);

        // The statement returns a row only if it acquires the lock.
        var rows = await db.Database.SqlQuery<int>($"SELECT 1 WHERE pg_try_advisory_xact_lock(hashtextextended({name}, 0))").ToListAsync();
        if (rows.Count == 0)
            return false;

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
