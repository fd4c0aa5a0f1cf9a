using Medallion.Threading;
using RedisLocking;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the providers of DistributedLock on the locks of the application.</summary>
public static class DistributedLockServiceCollectionExtensions
{
    private static readonly OldLibraryTypes Library = new(
        "DistributedLock",
        "Medallion.Threading.Redis",
        typeof(DistributedSynchronizationProvider),
        [typeof(IDistributedLockProvider), typeof(IDistributedReaderWriterLockProvider), typeof(IDistributedSemaphoreProvider)]);

    /// <summary>
    /// Registers a <see cref="DistributedSynchronizationProvider"/> as <see cref="IDistributedLockProvider"/>,
    /// <see cref="IDistributedReaderWriterLockProvider"/>, <see cref="IDistributedUpgradeableReaderWriterLockProvider"/>
    /// and <see cref="IDistributedSemaphoreProvider"/>. It uses the registered <see cref="ILockProvider"/>.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="options">The options of all leases. <see cref="LeaseOptions.Ttl"/> is the <c>Expiry</c> of DistributedLock. Null uses the provider's options.</param>
    public static IServiceCollection AddDistributedLockProviders(this IServiceCollection services, LeaseOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AdapterRegistration.AddSharedServices(services, Library);
        return services
            .AddSingleton(provider => CreateAdapter(provider, options))
            .AddSingleton<IDistributedLockProvider, DistributedSynchronizationProvider>(GetAdapter)
            .AddSingleton<IDistributedReaderWriterLockProvider, DistributedSynchronizationProvider>(GetAdapter)
            .AddSingleton<IDistributedUpgradeableReaderWriterLockProvider, DistributedSynchronizationProvider>(GetAdapter)
            .AddSingleton<IDistributedSemaphoreProvider, DistributedSynchronizationProvider>(GetAdapter);
    }

    /// <summary>
    /// Lets the last registered <see cref="ILockProvider"/> take every lock in both RedisLocking and DistributedLock, so that servers with only one
    /// of them are excluded too. Call it after <c>AddRedisLocking</c>, and remove it when no server uses the old library alone.
    /// </summary>
    /// <param name="services">The services with the <see cref="ILockProvider"/>.</param>
    /// <param name="old">
    /// Creates the provider of DistributedLock that the other servers use, with the same options: <c>new RedisDistributedSynchronizationProvider(…)</c>. It is called
    /// once, and the container disposes the result.
    /// </param>
    /// <exception cref="InvalidOperationException">No <see cref="ILockProvider"/> is registered.</exception>
    public static IServiceCollection TogetherWith(this IServiceCollection services, Func<IServiceProvider, IDistributedLockProvider> old)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(old);
        return TogetherRegistration.Replace(services, old, static (locks, old, time, logs) => locks.TogetherWith(old, time, logs));
    }

    private static DistributedSynchronizationProvider CreateAdapter(IServiceProvider services, LeaseOptions? options)
    {
        var locks = services.GetRequiredService<ILockProvider>();
        return new DistributedSynchronizationProvider(locks, options, RedisProviders.SelectClock(locks, services));
    }

    private static DistributedSynchronizationProvider GetAdapter(IServiceProvider services) => services.GetRequiredService<DistributedSynchronizationProvider>();
}
