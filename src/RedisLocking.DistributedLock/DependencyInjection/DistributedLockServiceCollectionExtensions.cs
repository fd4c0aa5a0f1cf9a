using Medallion.Threading;
using RedisLocking;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register the DistributedLock adapter.</summary>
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
    /// and <see cref="IDistributedSemaphoreProvider"/>. The adapter uses the registered <see cref="ILockProvider"/>.
    /// </summary>
    /// <remarks>The adapter doesn't exclude processes that still use DistributedLock. For a rolling deployment, also call <see cref="TogetherWith"/>.</remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="options">
    /// The options for all leases, or null to use the provider's options. <see cref="LeaseOptions.Ttl"/> corresponds to DistributedLock's <c>Expiry</c>.
    /// </param>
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
    /// Makes the last registered <see cref="ILockProvider"/> acquire every lock in both RedisLocking and DistributedLock, so that it excludes
    /// processes that use only one of them. Call this method after <c>AddRedisLocks</c>, and remove it when no process uses only the old library.
    /// </summary>
    /// <param name="services">The service collection that contains the <see cref="ILockProvider"/>.</param>
    /// <param name="old">
    /// Creates the DistributedLock provider, such as <c>new RedisDistributedSynchronizationProvider(…)</c>, with the options that the other
    /// application instances use. The delegate is called once, and the container disposes its result.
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
        return new DistributedSynchronizationProvider(locks, options, AdapterProviders.SelectClock(locks, services));
    }

    private static DistributedSynchronizationProvider GetAdapter(IServiceProvider services) =>
        services.GetRequiredService<DistributedSynchronizationProvider>();
}
