using Microsoft.Extensions.Logging;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Together;
using RedLockNet;

namespace RedisLocking;

/// <summary>Excludes servers that still use RedLock.net.</summary>
public static class RedLockMigrationExtensions
{
    /// <summary>
    /// Returns a provider that takes every lock in both RedisLocking and RedLock.net, so that it excludes processes that use only one of them. A
    /// lease is lost as soon as one library loses it. Releasing it releases both locks.
    /// </summary>
    /// <remarks>
    /// It has mutexes only, like RedLock.net. Other kinds of locks, elections, sessions, jobs, <c>MinHold</c> and detached leases throw
    /// <see cref="NotSupportedException"/>.
    /// </remarks>
    /// <param name="locks">The locks of RedisLocking.</param>
    /// <param name="old">The factory of RedLock.net that the other servers use, with the same options.</param>
    /// <param name="timeProvider">The clock for waits, and for the watch over the locks of RedLock.net. Null uses the system clock.</param>
    /// <param name="loggerFactory">Creates the logger, with the category <c>RedisLocking.Together</c>. Null logs nothing.</param>
    /// <exception cref="ArgumentException"><paramref name="old"/> uses <paramref name="locks"/> itself, and would wait for itself.</exception>
    public static ILockProvider TogetherWith(this ILockProvider locks, IDistributedLockFactory old, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentNullException.ThrowIfNull(old);
        if (old is DistributedLockFactory adapter && adapter.IsOn(locks))
            throw new ArgumentException($"The old factory is a {nameof(DistributedLockFactory)} on the same locks. Pass the factory of RedLock.net that the other servers use.", nameof(old));
        var time = timeProvider ?? TimeProvider.System;
        return new TogetherProvider(locks, new OldFactory(old, time), time, loggerFactory);
    }
}
