using Medallion.Threading;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Together;

namespace RedisLocking;

/// <summary>Provides extension methods for running alongside processes that still use DistributedLock.</summary>
public static class DistributedLockMigrationExtensions
{
    /// <summary>
    /// Returns a provider that acquires every lock in both RedisLocking and DistributedLock, so that it excludes processes that use only one of them.
    /// A lease is lost as soon as either library loses its lock. Releasing the lease releases both locks.
    /// </summary>
    /// <remarks>
    /// The provider supports mutexes and the other lock types that <paramref name="old"/> supports. Elections, sessions, jobs, detached leases,
    /// <c>MinHold</c> and upgrades of read locks throw <see cref="NotSupportedException"/> or <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <param name="locks">The RedisLocking provider.</param>
    /// <param name="old">The DistributedLock provider, with the options that the other application instances use.</param>
    /// <param name="timeProvider">The clock for waits, or null to use the system clock.</param>
    /// <param name="loggerFactory">The factory for the logger of category <c>RedisLocking.Together</c>, or null to disable logging.</param>
    /// <exception cref="ArgumentException"><paramref name="old"/> is an adapter for <paramref name="locks"/>, so each call would wait for itself.</exception>
    public static ILockProvider TogetherWith(
        this ILockProvider locks, IDistributedLockProvider old, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentNullException.ThrowIfNull(old);
        if (old is DistributedSynchronizationProvider adapter && adapter.Uses(locks))
        {
            throw new ArgumentException(
                $"The old provider is a {nameof(DistributedSynchronizationProvider)} that uses the same locks. "
                + "Pass the DistributedLock provider that the other application instances use.",
                nameof(old));
        }

        return new TogetherProvider(locks, new OldProvider(old, loggerFactory), timeProvider ?? TimeProvider.System, loggerFactory);
    }
}
