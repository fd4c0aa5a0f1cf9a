using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

#region from-distributedlock-aliases
using Medallion.Threading;
using RedisLocking;
using IDistributedLock = RedisLocking.IDistributedLock;
using MedallionLock = Medallion.Threading.IDistributedLock;
#endregion

// Like application code, this file is outside the RedisLocking namespace. Inside it, IDistributedLock wouldn't be ambiguous.
namespace Shop;

/// <summary>Contains the adapter registrations that docs/switching.md shows.</summary>
public sealed class Migrations(IDistributedLockProvider old, ILockProvider locks)
{
    public MedallionLock Old => old.CreateLock("report");

    public IDistributedLock New => locks.Mutex("report");

    public static void RegisterAdapterOnly(IHostApplicationBuilder builder)
    {
        #region distributedlock-adapter
        builder.AddRedisLocks();
        builder.Services.AddDistributedLockProviders();   // For RedLock.net, call AddRedLockFactory().
        #endregion
    }

    public static void RegisterBothLibraries(IHostApplicationBuilder builder)
    {
        #region together-distributedlock
        builder.AddRedisLocks();
        builder.Services
            .TogetherWith(provider => new RedisDistributedSynchronizationProvider(provider.GetRequiredService<IConnectionMultiplexer>().GetDatabase()))
            .AddDistributedLockProviders();
        #endregion

        #region together-redlock
        builder.AddRedisLocks();
        builder.Services
            .TogetherWith(provider => RedLockFactory.Create([new RedLockMultiplexer(provider.GetRequiredService<IConnectionMultiplexer>())]))
            .AddRedLockFactory();
        #endregion
    }
}
