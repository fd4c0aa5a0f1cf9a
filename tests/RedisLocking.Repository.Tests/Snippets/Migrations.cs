using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

#region from-distributedlock-aliases
using Medallion.Threading;
using RedisLocking;
using IDistributedLock = RedisLocking.IDistributedLock;        // the new one, wherever the file says no more
using MedallionLock = Medallion.Threading.IDistributedLock;    // the old one, for as long as it is there
#endregion

// Outside of the namespace RedisLocking, as a user's code is: inside it there would be no clash.
namespace Shop;

/// <summary>Code on its way from another library.</summary>
public sealed class Migrations(IDistributedLockProvider old, ILockProvider locks)
{
    public MedallionLock Old => old.CreateLock("report");

    public IDistributedLock New => locks.Mutex("report");

    public static void KeepCalls(IHostApplicationBuilder builder)
    {
        #region distributedlock-adapter
        builder.AddRedisLocks();
        builder.Services.AddDistributedLockProviders();   // was: AddSingleton<IDistributedLockProvider>(…)
        #endregion

        #region redlock-adapter
        builder.AddRedisLocks();
        builder.Services.AddRedLockFactory();   // was: AddSingleton<IDistributedLockFactory>(…)
        #endregion
    }

    public static void TakeBoth(IHostApplicationBuilder builder)
    {
        #region together-distributedlock
        builder.AddRedisLocks();
        builder.Services
            .TogetherWith(provider => new RedisDistributedSynchronizationProvider(provider.GetRequiredService<IConnectionMultiplexer>().GetDatabase()))
            .AddDistributedLockProviders();      // your calls stay as they are
        #endregion

        #region together-redlock
        builder.AddRedisLocks();
        builder.Services
            .TogetherWith(provider => RedLockFactory.Create([new RedLockMultiplexer(provider.GetRequiredService<IConnectionMultiplexer>())]))
            .AddRedLockFactory();
        #endregion
    }
}
