using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking;
using StackExchange.Redis;

namespace Shop;

/// <summary>Contains the <c>SET NX</c> examples of docs/switching.md. The migration tests run it against callers of <c>LockTakeAsync</c>.</summary>
public sealed class SetNxRecipes(ILockProvider locks, IDatabase database)
{
    public static void AddBothLocks(IServiceCollection services)
    {
        #region set-nx-together
        services.TogetherWith(provider =>
            new RedisDistributedSynchronizationProvider(provider.GetRequiredService<IConnectionMultiplexer>().GetDatabase()));
        #endregion
    }

    public async Task<bool> TryRunWithLockTakeAsync(string key, TimeSpan expiry, Func<Task> work)
    {
        var owner = Guid.NewGuid().ToString();
        if (!await database.LockTakeAsync(key, owner, expiry))
            return false;

        try
        {
            await work();
            return true;
        }
        finally
        {
            await database.LockReleaseAsync(key, owner);
        }
    }

    public async Task<bool> TryRunAsync(string key, TimeSpan expiry, Func<CancellationToken, Task> work)
    {
        #region set-nx-after
        await using var lease = await locks.Mutex(key, new LeaseOptions { MaxHold = expiry }).TryAcquireAsync();
        if (lease is null)
            return false;

        await work(lease.Lost);
        return true;
        #endregion
    }

    public async Task<LeaseHandle?> TryAcquireUntilExpiryAsync(string key, TimeSpan expiry)
    {
        #region set-nx-detached
        return await locks.Mutex(key, new LeaseOptions { Ttl = expiry }).TryAcquireDetachedAsync(TimeSpan.Zero);
        #endregion
    }

    public async Task<LeaseHandle?> TryAcquireBothUntilExpiryAsync(string key, string owner, TimeSpan expiry)
    {
        #region set-nx-detached-together
        await using var lease = await locks.Mutex(key, new LeaseOptions { Ttl = expiry }).TryAcquireAsync();
        if (lease is null || !await database.LockTakeAsync(key, owner, expiry))
            return null;

        return await lease.DetachAsync();
        #endregion
    }
}
