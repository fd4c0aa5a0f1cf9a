using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Attributes.Providers;

/// <summary>The services that come with every registration of an <see cref="ILockProvider"/> without a key.</summary>
internal static class ProviderServices
{
    private static readonly Func<IServiceProvider, IAnswerStore> StoreOfProvider =
        static provider => provider.GetRequiredService<Func<IServiceProvider, IAnswerStore>>()(provider);

    /// <summary>Whether a registration of <see cref="IAnswerStore"/> is that of a lock provider, and not the application's.</summary>
    public static bool IsStoreOfProvider(ServiceDescriptor store) => ReferenceEquals(store.ImplementationFactory, StoreOfProvider);

    /// <summary>The store of the lock provider, also if another one is in use. Null if the provider has none.</summary>
    public static IAnswerStore? FindStore(IServiceProvider services) =>
        services.GetService<Func<IServiceProvider, IAnswerStore>>() is not null && services.GetService<ILockProvider>() is { } locks
            ? ProviderFeatures.Find<IAnswerStore>(locks)
            : null;

    /// <param name="services">The services to add to.</param>
    /// <param name="answers">Returns the provider's own store. It is used only if the application registers none, before or after.</param>
    public static void Add(IServiceCollection services, Func<IServiceProvider, IAnswerStore> answers)
    {
        // A later provider replaces the function, and leaves the registration of IAnswerStore alone.
        services.AddSingleton<Func<IServiceProvider, IAnswerStore>>(answers);
        services.TryAddSingleton(StoreOfProvider);

        ScopeIdentity.Add(services);
        services.TryAddSingleton<ILockLeaseAccessor, LockLeaseAccessor>();
        services.TryAddSingleton<IAfterCommit, AfterCommit>();
        services.TryAddSingleton<IMessageLocks>(static provider => new MessageLocks(
            provider, provider.GetRequiredService<ILockProvider>(), provider.GetService<IOptions<LockPolicies>>()?.Value, provider.GetService<ILoggerFactory>()));
    }
}
