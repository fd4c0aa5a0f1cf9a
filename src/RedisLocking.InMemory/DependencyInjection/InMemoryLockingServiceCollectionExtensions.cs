using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Development;
using RedisLocking.Core.Requests.Providers;
using RedisLocking.Core.Text;
using RedisLocking.DependencyInjection;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register in-memory locks.</summary>
public static class InMemoryLockingServiceCollectionExtensions
{
    /// <summary>
    /// Registers an <see cref="InMemoryLockProvider"/> as <see cref="ILockProvider"/>, and its administration as
    /// <see cref="ILockAdministration"/>. It uses the registered <see cref="TimeProvider"/>, if there is one. The last
    /// registration of a provider wins, so a call in a test replaces the application's. If it replaces a configured Redis in the Production
    /// environment, the application fails to start.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A delegate that configures the options. They are validated when the host starts.</param>
    public static IServiceCollection AddInMemoryLocking(this IServiceCollection services, Action<InMemoryLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AddValidatedOptions(services, Options.Options.DefaultName, configure);
        services.TryAddSingleton(new InMemoryLocksMarker());
        services.TryAddSingleton(provider => Create(provider, Options.Options.DefaultName));
        AttributeGuards.Add(services);
        ProviderServices.Add(services, provider => provider.GetRequiredService<InMemoryLockProvider>().Answers);
        return services
            .AddSingleton<ILockProvider>(ResolveAsApplicationProvider)
            .AddSingleton(provider => provider.GetRequiredService<InMemoryLockProvider>().Administration);
    }

    /// <summary>
    /// Registers an <see cref="InMemoryLockProvider"/> as a keyed service. Each key has a separate provider with separate locks. See
    /// <see cref="AddInMemoryLocking"/>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="key">
    /// The service key. A string key is also the options name. For other keys, the options name consists of the type and string
    /// representation of the key.
    /// </param>
    /// <param name="configure">A delegate that configures the options. They are validated when the host starts.</param>
    public static IServiceCollection AddKeyedInMemoryLocking(this IServiceCollection services, object key, Action<InMemoryLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(key);
        var name = OptionsName.FromKey(key);
        AddValidatedOptions(services, name, configure);
        services.TryAddKeyedSingleton(key, (provider, _) => Create(provider, name));
        AttributeGuards.Add(services);
        return services
            .AddKeyedSingleton<ILockProvider>(key, (provider, _) => provider.GetRequiredKeyedService<InMemoryLockProvider>(key))
            .AddKeyedSingleton(key, (provider, _) => provider.GetRequiredKeyedService<InMemoryLockProvider>(key).Administration);
    }

    private static InMemoryLockProvider ResolveAsApplicationProvider(IServiceProvider services)
    {
        services.GetService<IReplacedProviderListener>()?.OnReplacedByInMemoryLocks();
        return services.GetRequiredService<InMemoryLockProvider>();
    }

    private static void AddValidatedOptions(IServiceCollection services, string name, Action<InMemoryLockOptions>? configure)
    {
        var options = services.AddOptions<InMemoryLockOptions>(name)
            .PostConfigure<IServiceProvider>(static (options, services) => options.DevelopmentHelp ??= DevelopmentHost.IsDevelopment(services))
            .ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<InMemoryLockOptions>, InMemoryLockOptionsValidator>());
    }

    private static InMemoryLockProvider Create(IServiceProvider services, string name) =>
        new InMemoryLockProvider(
            services.GetRequiredService<IOptionsMonitor<InMemoryLockOptions>>().Get(name),
            services.GetService<TimeProvider>(),
            services.GetService<ILoggerFactory>()).ConfigureFor(services);
}
