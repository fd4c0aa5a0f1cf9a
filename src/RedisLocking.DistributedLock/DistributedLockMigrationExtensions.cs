using Medallion.Threading;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Together;

namespace RedisLocking;

/// <summary>Excludes servers that still use DistributedLock.</summary>
public static class DistributedLockMigrationExtensions
{
    /// <summary>
    /// Returns a provider that takes every lock in both RedisLocking and DistributedLock, so that it excludes processes that use only one of them.
    /// A lease is lost as soon as one library loses it. Releasing it releases both locks.
    /// </summary>
    /// <remarks>
    /// It has mutexes, and the other kinds of locks that <paramref name="old"/> has. Elections, sessions, jobs, detached leases, <c>MinHold</c> and
    /// upgrades of readers throw <see cref="NotSupportedException"/> or <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <param name="locks">The locks of RedisLocking.</param>
    /// <param name="old">The provider of DistributedLock that the other servers use, with the same options.</param>
    /// <param name="timeProvider">The clock for waits. Null uses the system clock.</param>
    /// <param name="loggerFactory">Creates the logger, with the category <c>RedisLocking.Together</c>. Null logs nothing.</param>
    /// <exception cref="ArgumentException"><paramref name="old"/> uses <paramref name="locks"/> itself, and would wait for itself.</exception>
    public static ILockProvider TogetherWith(this ILockProvider locks, IDistributedLockProvider old, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentNullException.ThrowIfNull(old);
        if (old is DistributedSynchronizationProvider adapter && adapter.IsOn(locks))
            throw new ArgumentException($"The old provider is a {nameof(DistributedSynchronizationProvider)} on the same locks. Pass the provider of DistributedLock that the other servers use.", nameof(old));
        return new TogetherProvider(locks, new OldProvider(old, loggerFactory), timeProvider ?? TimeProvider.System, loggerFactory);
    }
}
