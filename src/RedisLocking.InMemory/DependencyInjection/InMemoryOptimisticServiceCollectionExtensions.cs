using Microsoft.Extensions.Options;
using RedisLocking.Core.Text;
using RedisLocking.Optimistic;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register an in-memory versioned store.</summary>
public static class InMemoryOptimisticServiceCollectionExtensions
{
    /// <summary>
    /// Registers an <see cref="InMemoryVersionedStore"/> as <see cref="IVersionedStore"/>. It uses the registered
    /// <see cref="TimeProvider"/>, if there is one. The last registration of a store wins, so a call in a test replaces
    /// the application's.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A delegate that configures the options.</param>
    public static IServiceCollection AddInMemoryOptimisticStore(this IServiceCollection services, Action<InMemoryStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AddOptions(services, Options.Options.DefaultName, configure);
        return services.AddSingleton<IVersionedStore>(provider => Create(provider, Options.Options.DefaultName));
    }

    /// <summary>
    /// Registers an <see cref="InMemoryVersionedStore"/> as a keyed service. Each key has a separate store with separate entries. See
    /// <see cref="AddInMemoryOptimisticStore"/>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="key">
    /// The service key. A string key is also the options name. For other keys, the options name consists of the type and string
    /// representation of the key.
    /// </param>
    /// <param name="configure">A delegate that configures the options.</param>
    public static IServiceCollection AddKeyedInMemoryOptimisticStore(
        this IServiceCollection services, object key, Action<InMemoryStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(key);
        var name = OptionsName.FromKey(key);
        AddOptions(services, name, configure);
        return services.AddKeyedSingleton<IVersionedStore>(key, (provider, _) => Create(provider, name));
    }

    private static void AddOptions(IServiceCollection services, string name, Action<InMemoryStoreOptions>? configure)
    {
        var options = services.AddOptions<InMemoryStoreOptions>(name);
        if (configure is not null)
            options.Configure(configure);
    }

    private static InMemoryVersionedStore Create(IServiceProvider services, string name) =>
        new(services.GetRequiredService<IOptionsMonitor<InMemoryStoreOptions>>().Get(name), services.GetService<TimeProvider>());
}
