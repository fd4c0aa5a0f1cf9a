using RedisLocking;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;
using RedLockNet;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the factory of RedLock.net on the locks of the application.</summary>
public static class RedLockServiceCollectionExtensions
{
    private static readonly OldLibraryTypes Library = new("RedLock.net", "RedLockNet.SERedis", typeof(DistributedLockFactory), [typeof(IDistributedLockFactory)]);

    /// <summary>
    /// Registers a <see cref="DistributedLockFactory"/> as <see cref="IDistributedLockFactory"/>. It uses the registered
    /// <see cref="ILockProvider"/>.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    public static IServiceCollection AddRedLockFactory(this IServiceCollection services) =>
        services.AddRedLockFactory(DistributedLockFactory.AverageRetryDuration);

    /// <summary>Same as <see cref="AddRedLockFactory(IServiceCollection)"/>, with another <see cref="DistributedLockFactory.DefaultWait"/>.</summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="defaultWait">How long a call without a wait waits for a held lock: 0 (one attempt) to 1 min.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="defaultWait"/> is out of its range.</exception>
    public static IServiceCollection AddRedLockFactory(this IServiceCollection services, TimeSpan defaultWait)
    {
        ArgumentNullException.ThrowIfNull(services);
        DistributedLockFactory.CheckDefaultWait(defaultWait, nameof(defaultWait));
        AdapterRegistration.AddSharedServices(services, Library);
        return services.AddSingleton<IDistributedLockFactory, DistributedLockFactory>(provider =>
        {
            var locks = provider.GetRequiredService<ILockProvider>();
            return new DistributedLockFactory(locks, RedisProviders.SelectClock(locks, provider)) { DefaultWait = defaultWait };
        });
    }

    /// <summary>
    /// Lets the last registered <see cref="ILockProvider"/> take every lock in both RedisLocking and RedLock.net, so that servers with only one of
    /// them are excluded too. Call it after <c>AddRedisLocking</c>, and remove it when no server uses the old library alone.
    /// </summary>
    /// <param name="services">The services with the <see cref="ILockProvider"/>.</param>
    /// <param name="old">
    /// Creates the factory of RedLock.net that the other servers use, with the same options: <c>RedLockFactory.Create(…)</c>. It is called
    /// once, and the container disposes the result.
    /// </param>
    /// <exception cref="InvalidOperationException">No <see cref="ILockProvider"/> is registered.</exception>
    public static IServiceCollection TogetherWith(this IServiceCollection services, Func<IServiceProvider, IDistributedLockFactory> old)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(old);
        return TogetherRegistration.Replace(services, old, static (locks, old, time, logs) => locks.TogetherWith(old, time, logs));
    }
}
