using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Configuration;
using RedisLocking.Core.Requests.SetUp;
using RedisLocking.Core.Text;
using RedisLocking.DependencyInjection;
using RedisLocking.Optimistic;
using RedisLocking.Optimistic.Configuration;
using StackExchange.Redis;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register a Redis <see cref="IVersionedStore"/> as a singleton.</summary>
/// <remarks>
/// At startup, the host validates the options and connects. It waits at most 3 s for Redis, and then starts even without a connection.
/// Operations throw <see cref="StoreUnavailableException"/> while Redis is unavailable.
/// </remarks>
public static class RedisOptimisticServiceCollectionExtensions
{
    /// <summary>
    /// Adds a store that uses <see cref="RedisStoreOptions.ConnectionString"/> if that is set, otherwise the registered
    /// <see cref="IConnectionMultiplexer"/>, and otherwise <c>ConnectionStrings:Redis</c> from the configuration.
    /// </summary>
    public static IServiceCollection AddRedisOptimisticStore(this IServiceCollection services, Action<RedisStoreOptions>? configure = null) =>
        services.AddStore(key: null, options => options.Configure(configure ?? (static _ => { })), connection: null);

    /// <summary>Adds a store with a dedicated Redis connection.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="connectionString">A StackExchange.Redis connection string, such as <c>host:6379,password=…</c>, or a <c>redis://</c> URL.</param>
    /// <param name="configure">A callback that configures the other options.</param>
    public static IServiceCollection AddRedisOptimisticStore(
        this IServiceCollection services, string connectionString, Action<RedisStoreOptions>? configure = null) =>
        services.AddStore(key: null, options => options.Configure(WithConnectionString(connectionString, configure)), connection: null);

    /// <summary>Adds a store that uses an application-managed connection.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="connection">
    /// A factory that returns the connection. It's called at startup, or earlier if the store is needed. If it throws, the next use calls it again.
    /// </param>
    /// <param name="configure">A callback that configures the other options.</param>
    public static IServiceCollection AddRedisOptimisticStore(
        this IServiceCollection services, Func<IServiceProvider, IConnectionMultiplexer> connection, Action<RedisStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return services.AddStore(key: null, options => options.Configure(configure ?? (static _ => { })), connection);
    }

    /// <summary>
    /// Adds a store with options from a configuration section. Its keys are the properties of
    /// <see cref="RedisStoreOptions"/>, except for <see cref="RedisStoreOptions.SerializerOptions"/> and
    /// <see cref="RedisStoreOptions.ConfigureClient"/>.
    /// </summary>
    public static IServiceCollection AddRedisOptimisticStore(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return services.AddStore(key: null, options => options.Configure(store => RedisStoreSection.Read(section, store)), connection: null);
    }

    /// <summary>
    /// Adds a keyed store with a dedicated connection, so that an application can have multiple stores. Inject it with
    /// <c>[FromKeyedServices(key)]</c>. See <see cref="AddRedisOptimisticStore(IServiceCollection, string, Action{RedisStoreOptions}?)"/>.
    /// </summary>
    public static IServiceCollection AddKeyedRedisOptimisticStore(
        this IServiceCollection services, object key, string connectionString, Action<RedisStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        return services.AddStore(key, options => options.Configure(WithConnectionString(connectionString, configure)), connection: null);
    }

    /// <summary>
    /// Adds a keyed store that uses an application-managed connection. Inject it with <c>[FromKeyedServices(key)]</c>. See
    /// <see cref="AddRedisOptimisticStore(IServiceCollection, Func{IServiceProvider, IConnectionMultiplexer}, Action{RedisStoreOptions}?)"/>.
    /// </summary>
    public static IServiceCollection AddKeyedRedisOptimisticStore(
        this IServiceCollection services, object key, Func<IServiceProvider, IConnectionMultiplexer> connection, Action<RedisStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(connection);
        return services.AddStore(key, options => options.Configure(configure ?? (static _ => { })), connection);
    }

    /// <summary>
    /// Adds a keyed store with options from a configuration section. Inject it with <c>[FromKeyedServices(key)]</c>. See
    /// <see cref="AddRedisOptimisticStore(IServiceCollection, IConfiguration)"/>.
    /// </summary>
    public static IServiceCollection AddKeyedRedisOptimisticStore(this IServiceCollection services, object key, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(section);
        return services.AddStore(key, options => options.Configure(store => RedisStoreSection.Read(section, store)), connection: null);
    }

    private static IServiceCollection AddStore(
        this IServiceCollection services,
        object? key,
        Action<OptionsBuilder<RedisStoreOptions>> configure,
        Func<IServiceProvider, IConnectionMultiplexer>? connection)
    {
        ArgumentNullException.ThrowIfNull(services);
        var name = key is null ? Options.Options.DefaultName : OptionsName.FromKey(key);
        var optionsBuilder = services.AddOptions<RedisStoreOptions>(name).AddSettingsMonitor().ValidateOnStart();
        configure(optionsBuilder);
        optionsBuilder.AddSettingsCheck<RedisStoreOptions, IVersionedStore>(key, hasClientFactory: connection is not null);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<RedisStoreOptions>, RedisStoreOptionsValidator>());
        StartupConnector.Add<IVersionedStore>(services, key);
        return key is null
            ? services.AddSingleton<IVersionedStore>(provider => StartupConnector.Track(provider, CreateStore(provider, name, connection)))
            : services.AddKeyedSingleton<IVersionedStore>(key, (provider, _) => StartupConnector.Track(provider, CreateStore(provider, name, connection)));
    }

    private static RedisVersionedStore CreateStore(IServiceProvider services, string name, Func<IServiceProvider, IConnectionMultiplexer>? connection)
    {
        var options = services.GetRequiredService<IOptionsMonitor<RedisStoreOptions>>().Get(name);
        var settings = services.GetRequiredService<SettingsMonitor<RedisStoreOptions>>();
        SettingsCheck.ThrowIfInvalid(name, options);
        settings.LogWarnings(name, options);

        var time = services.GetService<TimeProvider>();
        var loggers = services.GetService<ILoggerFactory>();
        var meters = services.GetService<IMeterFactory>();
        if (connection is null && options.ConnectionString is not null)
        {
            settings.MonitorReloads(name, options);
            return new RedisVersionedStore(options, time, loggers, meters);
        }

        var multiplexer = connection is not null ? connection(services) : services.GetService<IConnectionMultiplexer>();
        if (multiplexer is not null)
            return new RedisVersionedStore(multiplexer, options, time, loggers, meters);

        options.ConnectionString = services.GetService<IConfiguration>()?[ConnectionString.ConfigurationKey]
            ?? throw new InvalidOperationException(
                $"The versioned store has no Redis connection configured. Set {nameof(RedisStoreOptions)}.{nameof(RedisStoreOptions.ConnectionString)} or "
                + $"{ConnectionString.ConfigurationKey}, or register an {nameof(IConnectionMultiplexer)}.");
        var store = new RedisVersionedStore(options, time, loggers, meters);
        settings.MonitorReloads(name, options, usesDefaultConnectionString: true);
        return store;
    }

    private static Action<RedisStoreOptions> WithConnectionString(string connectionString, Action<RedisStoreOptions>? configure)
    {
        // The connection string might not be configured if the application was started only to generate its OpenAPI document.
        if (!BuildTime.IsGeneratingDocument)
            ArgumentNullException.ThrowIfNull(connectionString);
        return options =>
        {
            options.ConnectionString = connectionString;
            configure?.Invoke(options);
        };
    }
}
