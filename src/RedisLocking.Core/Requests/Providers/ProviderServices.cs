using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.Core.Requests.Providers;

/// <summary>Registers the services that accompany every non-keyed <see cref="ILockProvider"/>.</summary>
internal static class ProviderServices
{
    // Forwards to the store factory of the last provider that was added. IsProviderStore recognizes a provider's registration by this delegate instance.
    private static readonly Func<IServiceProvider, IAnswerStore> ResolveProviderStore = static services =>
        services.GetRequiredService<ResponseStoreFactory>().Invoke(services);

    /// <summary>Determines whether an <see cref="IAnswerStore"/> registration was added by a lock provider rather than by the application.</summary>
    public static bool IsProviderStore(ServiceDescriptor store) => ReferenceEquals(store.ImplementationFactory, ResolveProviderStore);

    /// <summary>Gets the lock provider's idempotency store, even if the application uses another one. Returns null if the provider has none.</summary>
    public static IAnswerStore? FindStore(IServiceProvider services)
    {
        var hasStoreFactory = services.GetService<ResponseStoreFactory>() is not null;
        if (!hasStoreFactory)
            return null;

        var locks = services.GetService<ILockProvider>();
        return locks is null ? null : ProviderFeatures.Find<IAnswerStore>(locks);
    }

    /// <summary>Adds the idempotency store, the lease accessor, and the services for locked messages and after-commit callbacks.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="storeFactory">
    /// Returns the provider's idempotency store. It's used only if the application doesn't register one, before or after this call.
    /// </param>
    public static void Add(IServiceCollection services, ResponseStoreFactory storeFactory)
    {
        // A later provider replaces this factory, and leaves the IAnswerStore registration unchanged.
        services.AddSingleton(storeFactory);
        services.TryAddSingleton(ResolveProviderStore);

        ScopeIdentity.Add(services);
        services.TryAddSingleton<ILockLeaseAccessor, LockLeaseAccessor>();
        services.TryAddSingleton<IAfterCommit, AfterCommit>();
        services.TryAddSingleton<IMessageLocks>(static provider => new MessageLocks(
            provider,
            provider.GetRequiredService<ILockProvider>(),
            provider.GetService<IOptions<LockPolicies>>()?.Value,
            provider.GetService<ILoggerFactory>()));
    }
}
