using Microsoft.Extensions.Logging;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Together;
using RedLockNet;

namespace RedisLocking;

/// <summary>Provides extension methods for running alongside processes that still use RedLock.net.</summary>
public static class RedLockMigrationExtensions
{
    /// <summary>
    /// Returns a provider that acquires every lock in both RedisLocking and RedLock.net, so that it excludes processes that use only one of them.
    /// A lease is lost as soon as either library loses its lock. Releasing the lease releases both locks.
    /// </summary>
    /// <remarks>
    /// Like RedLock.net, the provider supports only mutexes. Other lock types, elections, sessions, jobs, <c>MinHold</c> and detached leases throw
    /// <see cref="NotSupportedException"/>.
    /// </remarks>
    /// <param name="locks">The RedisLocking provider.</param>
    /// <param name="old">The RedLock.net factory, with the options that the other application instances use.</param>
    /// <param name="timeProvider">The clock for waits and for monitoring the RedLock.net locks, or null to use the system clock.</param>
    /// <param name="loggerFactory">The factory for the logger of category <c>RedisLocking.Together</c>, or null to disable logging.</param>
    /// <exception cref="ArgumentException"><paramref name="old"/> is an adapter for <paramref name="locks"/>, so each call would wait for itself.</exception>
    public static ILockProvider TogetherWith(
        this ILockProvider locks, IDistributedLockFactory old, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentNullException.ThrowIfNull(old);
        if (old is DistributedLockFactory adapter && adapter.Uses(locks))
        {
            throw new ArgumentException(
                $"The old factory is a {nameof(DistributedLockFactory)} that uses the same locks. "
                + "Pass the RedLock.net factory that the other application instances use.",
                nameof(old));
        }

        var time = timeProvider ?? TimeProvider.System;
        return new TogetherProvider(locks, new OldFactory(old, time), time, loggerFactory);
    }
}
