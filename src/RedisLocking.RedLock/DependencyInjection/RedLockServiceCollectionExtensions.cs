using RedisLocking;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;
using RedLockNet;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register the RedLock.net adapter.</summary>
public static class RedLockServiceCollectionExtensions
{
    private static readonly OldLibraryTypes Library =
        new("RedLock.net", "RedLockNet.SERedis", typeof(DistributedLockFactory), [typeof(IDistributedLockFactory)]);

    /// <summary>
    /// Registers a <see cref="DistributedLockFactory"/> as <see cref="IDistributedLockFactory"/>. The adapter uses the registered
    /// <see cref="ILockProvider"/>.
    /// </summary>
    /// <remarks>The adapter doesn't exclude processes that still use RedLock.net. For a rolling deployment, also call <see cref="TogetherWith"/>.</remarks>
    /// <param name="services">The service collection.</param>
    public static IServiceCollection AddRedLockFactory(this IServiceCollection services) =>
        services.AddRedLockFactory(DistributedLockFactory.AverageRetryDuration);

    /// <summary>Registers a <see cref="DistributedLockFactory"/> with the specified <see cref="DistributedLockFactory.DefaultWait"/>.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="defaultWait">The time that a call waits for a held lock in place of RedLock.net's retries, from zero to 1 minute.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="defaultWait"/> is negative or greater than 1 minute.</exception>
    public static IServiceCollection AddRedLockFactory(this IServiceCollection services, TimeSpan defaultWait)
    {
        ArgumentNullException.ThrowIfNull(services);
        DistributedLockFactory.ValidateDefaultWait(defaultWait, nameof(defaultWait));
        AdapterRegistration.AddSharedServices(services, Library);
        return services.AddSingleton<IDistributedLockFactory, DistributedLockFactory>(provider =>
        {
            var locks = provider.GetRequiredService<ILockProvider>();
            return new DistributedLockFactory(locks, AdapterProviders.SelectClock(locks, provider)) { DefaultWait = defaultWait };
        });
    }

    /// <summary>
    /// Makes the last registered <see cref="ILockProvider"/> acquire every lock in both RedisLocking and RedLock.net, so that it excludes
    /// processes that use only one of them. Call this method after <c>AddRedisLocks</c>, and remove it when no process uses only the old library.
    /// </summary>
    /// <param name="services">The service collection that contains the <see cref="ILockProvider"/>.</param>
    /// <param name="old">
    /// Creates the RedLock.net factory, such as <c>RedLockFactory.Create(…)</c>, with the options that the other application instances use.
    /// The delegate is called once, and the container disposes its result.
    /// </param>
    /// <exception cref="InvalidOperationException">No <see cref="ILockProvider"/> is registered.</exception>
    public static IServiceCollection TogetherWith(this IServiceCollection services, Func<IServiceProvider, IDistributedLockFactory> old)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(old);
        return TogetherRegistration.Replace(services, old, static (locks, old, time, logs) => locks.TogetherWith(old, time, logs));
    }
}
