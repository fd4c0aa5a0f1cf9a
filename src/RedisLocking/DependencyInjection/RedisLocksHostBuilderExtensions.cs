using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking;
using RedisLocking.Configuration;
using RedisLocking.Core.Attributes.Providers;
using RedisLocking.DependencyInjection;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Sets up locks in Redis in the recommended way.</summary>
public static class RedisLocksHostBuilderExtensions
{
    /// <summary>
    /// Registers <see cref="ILockProvider"/>, and makes <c>[Locked]</c> and <c>[Idempotent]</c> work on endpoints and MediatR requests, if
    /// their packages are installed. The application's own validation still answers a request with a missing or odd value. An attribute
    /// that can have no effect stops the start.
    /// </summary>
    /// <param name="builder">The builder of the host.</param>
    /// <param name="connectionName">
    /// The name of the connection string in the configuration, which is read when it is needed. Null uses the registered
    /// <see cref="StackExchange.Redis.IConnectionMultiplexer"/>.
    /// </param>
    /// <param name="configure">Sets options, after those of the configuration section <c>RedisLocking</c>.</param>
    /// <remarks>The host connects when it starts, and starts without Redis after at most 3 s.</remarks>
    /// <exception cref="ArgumentException"><paramref name="connectionName"/> is empty, or is a connection string and not its name.</exception>
    public static IHostApplicationBuilder AddRedisLocks(
        this IHostApplicationBuilder builder, string? connectionName = "Redis", Action<RedisLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Add(builder.Services, Checked(connectionName), configure);
        return builder;
    }

    /// <inheritdoc cref="AddRedisLocks(IHostApplicationBuilder, string?, Action{RedisLockOptions}?)"/>
    public static IHostBuilder AddRedisLocks(this IHostBuilder builder, string? connectionName = "Redis", Action<RedisLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var name = Checked(connectionName);
        AttributeGuards.PrepareAdapters();
        return builder.ConfigureServices((_, services) => Add(services, name, configure));
    }

    // The message does not repeat the text, because a connection string may have a password.
    private static string? Checked(string? connectionName) =>
        connectionName is null || (!string.IsNullOrWhiteSpace(connectionName) && !connectionName.AsSpan().ContainsAny(":,="))
            ? connectionName
            : throw new ArgumentException(
                "AddRedisLocks takes the name of a connection string, such as \"Redis\" for ConnectionStrings:Redis of the configuration. "
                + "To give the connection string itself, write AddRedisLocks(configure: options => options.ConnectionString = …).",
                nameof(connectionName));

    private static void Add(IServiceCollection services, string? connectionName, Action<RedisLockOptions>? configure)
    {
        services.AddProvider(key: null, options => Configure(options, connectionName, configure), connection: null, connectionName);

        // Insert the default first, so that the application can override it before or after this call.
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<LockPolicies>>(
            new ConfigureOptions<LockPolicies>(static policies => policies.AcceptAnyValue = true)));
        if (connectionName is not null)
            services.AddHostedService<ConnectionStringCheck>();
        AttributeGuards.AddAdapters(services);
    }

    private static void Configure(OptionsBuilder<RedisLockOptions> builder, string? connectionName, Action<RedisLockOptions>? configure) => builder
        .Configure<IConfiguration>((options, configuration) =>
        {
            // The binder sets every property, also one that the section lacks.
            var section = configuration.GetSection(RedisLockSection.DefaultName);
            var isBudgetChosen = options.IsBudgetChosen || section[nameof(options.LocalPassBudget)] is not null;
            RedisLockSection.Bind(section, options);
            options.IsBudgetChosen = isBudgetChosen;
            options.DefaultMaxTurn = TimeSpan.FromMilliseconds(25);
            configure?.Invoke(options);
        })
        .PostConfigure<IConfiguration>((options, configuration) =>
        {
            if (options is { ConnectionString: null, Quorum.Count: 0 } && connectionName is not null
                && configuration.GetConnectionString(connectionName) is { } text && !string.IsNullOrWhiteSpace(text))
            {
                options.ConnectionString = text;
            }

            options.SettingWarnings = [.. options.SettingWarnings, .. MisplacedSettings.GetWarnings(configuration, options)];
        });
}
