using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking;
using RedisLocking.Configuration;
using RedisLocking.Core.Attributes.Providers;
using RedisLocking.DependencyInjection;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides the recommended extension methods for setting up locks in Redis.</summary>
public static class RedisLocksHostBuilderExtensions
{
    /// <summary>
    /// Registers <see cref="ILockProvider"/>, and enables <c>[Locked]</c> and <c>[Idempotent]</c> on endpoints and MediatR requests if
    /// their packages are installed. Requests with a missing or invalid value are left to the application's validation. If an attribute
    /// can't have any effect, the application fails to start.
    /// </summary>
    /// <param name="builder">The host builder.</param>
    /// <param name="connectionName">
    /// The name of the connection string in the configuration, which is read when it's needed, or null to use the registered
    /// <see cref="StackExchange.Redis.IConnectionMultiplexer"/>.
    /// </param>
    /// <param name="configure">A callback that configures the options after the <c>RedisLocking</c> configuration section is applied.</param>
    /// <remarks>
    /// <para>
    /// The host connects at startup. It waits at most 3 s for Redis, and then starts even without a connection. If the provider can't be created, the
    /// exception is thrown on first use.
    /// </para>
    /// <para>
    /// If the factory of your <c>IConnectionMultiplexer</c> throws or blocks, the host still starts, unless one of your hosted services injects the
    /// provider. Each use of a lock calls the factory again. Until it succeeds, requests fail with its exception, and jobs and elections log it.
    /// </para>
    /// <para>
    /// This method doesn't remove or reorder your registrations. In ASP.NET Core, it calls <c>AddHttpContextAccessor</c> and adds an
    /// <c>IDeveloperPageExceptionFilter</c>, <c>IStartupFilter</c>, <c>IHostedService</c>, <c>MatcherPolicy</c>, <c>IActionDescriptorProvider</c>, and
    /// <c>IApiDescriptionProvider</c>. A later <c>TryAddSingleton</c> call for one of these types therefore has no effect. Use <c>AddSingleton</c> or
    /// <c>TryAddEnumerable</c>, or make the call earlier. <c>IExceptionHandler</c> and MediatR behaviors aren't affected, because they're registered
    /// when the host is built.
    /// </para>
    /// <para>
    /// Unknown names in the <c>RedisLocking</c> section are logged as warnings, but you can add custom subsections. If you pass a different section to
    /// a registration method, only unknown names that resemble an option are reported.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentException"><paramref name="connectionName"/> is empty, or is a connection string instead of a name.</exception>
    public static IHostApplicationBuilder AddRedisLocks(
        this IHostApplicationBuilder builder, string? connectionName = "Redis", Action<RedisLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ValidateConnectionName(connectionName);
        AddServices(builder.Services, connectionName, configure);
        return builder;
    }

    /// <inheritdoc cref="AddRedisLocks(IHostApplicationBuilder, string?, Action{RedisLockOptions}?)"/>
    public static IHostBuilder AddRedisLocks(this IHostBuilder builder, string? connectionName = "Redis", Action<RedisLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ValidateConnectionName(connectionName);
        AttributeGuards.PrepareAdapters();
        return builder.ConfigureServices((_, services) => AddServices(services, connectionName, configure));
    }

    // The message doesn't include the argument, because a connection string might contain a password.
    private static void ValidateConnectionName(string? connectionName)
    {
        if (connectionName is null)
            return;

        var looksLikeConnectionString = connectionName.AsSpan().ContainsAny(":,=");
        if (looksLikeConnectionString || string.IsNullOrWhiteSpace(connectionName))
        {
            throw new ArgumentException(
                "AddRedisLocks takes the name of a connection string, such as \"Redis\" for ConnectionStrings:Redis in the configuration. "
                + "To specify the connection string itself, write AddRedisLocks(configure: options => options.ConnectionString = …).",
                nameof(connectionName));
        }
    }

    private static void AddServices(IServiceCollection services, string? connectionName, Action<RedisLockOptions>? configure)
    {
        services.AddProvider(key: null, builder => AddOptionSources(builder, connectionName, configure), connection: null, connectionName);

        // Insert the default first, so that the application can override it before or after this call.
        var defaultPolicies = new ConfigureOptions<LockPolicies>(static policies => policies.AcceptAnyValue = true);
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<LockPolicies>>(defaultPolicies));
        if (connectionName is not null)
            services.AddHostedService<ConnectionStringCheck>();
        AttributeGuards.AddAdapters(services);
    }

    private static void AddOptionSources(OptionsBuilder<RedisLockOptions> builder, string? connectionName, Action<RedisLockOptions>? configure)
    {
        builder.Configure<IConfiguration>((options, configuration) =>
        {
            BindSection(options, configuration);
            options.AdaptsToLatency = true;
            configure?.Invoke(options);
        });
        builder.PostConfigure<IConfiguration>((options, configuration) =>
        {
            ApplyNamedConnectionString(options, configuration, connectionName);
            options.SettingWarnings = [.. options.SettingWarnings, .. MisplacedSettings.GetWarnings(configuration, options)];
        });
    }

    private static void BindSection(RedisLockOptions options, IConfiguration configuration)
    {
        // The binder calls every property setter, even if the section lacks the key, so it would always set IsLocalPassBudgetSet.
        var section = configuration.GetSection(RedisLockSection.DefaultName);
        var isBudgetSet = options.IsLocalPassBudgetSet || section[nameof(options.LocalPassBudget)] is not null;
        RedisLockSection.Bind(section, options);
        options.IsLocalPassBudgetSet = isBudgetSet;
    }

    private static void ApplyNamedConnectionString(RedisLockOptions options, IConfiguration configuration, string? connectionName)
    {
        var needsConnectionString = options is { ConnectionString: null, Quorum.Count: 0 };
        if (!needsConnectionString || connectionName is null)
            return;

        var connectionString = configuration.GetConnectionString(connectionName);
        if (!string.IsNullOrWhiteSpace(connectionString))
            options.ConnectionString = connectionString;
    }
}
