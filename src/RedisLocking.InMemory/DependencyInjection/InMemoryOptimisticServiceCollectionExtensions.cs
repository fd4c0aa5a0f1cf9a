using Microsoft.Extensions.Options;
using RedisLocking.Core.Text;
using RedisLocking.Optimistic;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers an in-memory versioned store.</summary>
public static class InMemoryOptimisticServiceCollectionExtensions
{
    /// <summary>
    /// Registers an <see cref="InMemoryVersionedStore"/> as <see cref="IVersionedStore"/>. It uses the registered
    /// <see cref="TimeProvider"/>, if there is one. The last registration of a store wins, so a call in a test replaces
    /// the application's.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="configure">Sets options.</param>
    public static IServiceCollection AddInMemoryOptimisticStore(this IServiceCollection services, Action<InMemoryStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AddOptions(services, Options.Options.DefaultName, configure);
        return services.AddSingleton<IVersionedStore>(provider => Create(provider, Options.Options.DefaultName));
    }

    /// <summary>Same as <see cref="AddInMemoryOptimisticStore"/>, but for a service key. Each key has its own store with its own entries.</summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="key">The service key. A string key is also the name of the options. For other keys, the name is the type and the text of the key.</param>
    /// <param name="configure">Sets options.</param>
    public static IServiceCollection AddKeyedInMemoryOptimisticStore(this IServiceCollection services, object key, Action<InMemoryStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(key);
        var name = OptionsName.Of(key);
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
