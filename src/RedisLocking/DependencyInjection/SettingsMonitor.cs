using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using RedisLocking.Configuration;
using RedisLocking.Core.Text;
using RedisLocking.Diagnostics;

namespace RedisLocking.DependencyInjection;

/// <summary>Logs the configuration problems of the registered providers or stores, and monitors their configuration for reloads.</summary>
/// <typeparam name="TOptions">The options of the provider or store. Each keyed registration has named options.</typeparam>
internal sealed class SettingsMonitor<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions>(
    IServiceProvider services) : IDisposable
    where TOptions : class, IRedisOptions
{
    private readonly ConcurrentDictionary<string, ReloadedLogins> _loginsByName = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _loggedNames = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<IDisposable> _subscriptions = new();

    /// <summary>Logs the warnings for the options once, even if multiple attempts are needed to create the provider.</summary>
    public void LogWarnings(string name, TOptions options)
    {
        if (!_loggedNames.TryAdd(name, value: true))
            return;

        var logger = CreateLogger();
        foreach (var warning in options.SettingWarnings)
            logger.InvalidSetting(warning);
        if (SettingValue.GetPrefixWarning(nameof(options.KeyPrefix), options.KeyPrefix) is { } prefixWarning)
            logger.InvalidSetting(prefixWarning);
    }

    /// <summary>Compares the options with the reloaded ones whenever the configuration changes.</summary>
    /// <param name="name">The name of the options.</param>
    /// <param name="options">The options that are in use.</param>
    /// <param name="usesDefaultConnectionString">
    /// <see langword="true"/> if the connection string is from <c>ConnectionStrings:Redis</c> rather than from the options.
    /// </param>
    public void MonitorReloads(string name, TOptions options, bool usesDefaultConnectionString = false)
    {
        // Without a connection string, the application manages the connection, so there is no login to reload.
        if (options.ConnectionStrings.Count == 0)
            return;

        var configuration = services.GetService<IConfiguration>();
        var factory = services.GetRequiredService<IOptionsFactory<TOptions>>();
        var reloader = new ConnectionReloader(options, GetLogins(name), ReadOptions, CreateLogger());
        if (configuration is not null)
            _subscriptions.Enqueue(ChangeToken.OnChange(configuration.GetReloadToken, reloader.Reload));

        // A section that was passed to the registration can belong to a different configuration, so monitor it separately.
        var changeSources = services.GetServices<IOptionsChangeTokenSource<TOptions>>();
        foreach (var source in changeSources.Where(source => source.Name == name))
            _subscriptions.Enqueue(ChangeToken.OnChange(source.GetChangeToken, reloader.Reload));

        IRedisOptions ReadOptions()
        {
            var reloaded = factory.Create(name);
            if (usesDefaultConnectionString)
                reloaded.ConnectionString ??= configuration?[ConnectionString.ConfigurationKey];
            SettingsCheck.ThrowIfInvalid(name, reloaded);
            return reloaded;
        }
    }

    /// <summary>Returns the logins that all instances of the named options share.</summary>
    public ReloadedLogins GetLogins(string name) => _loginsByName.GetOrAdd(name, static _ => new ReloadedLogins());

    public void Dispose()
    {
        while (_subscriptions.TryDequeue(out var subscription))
            subscription.Dispose();
    }

    private ILogger CreateLogger() => services.GetService<ILoggerFactory>()?.CreateLogger(LockLog.Category) ?? NullLogger.Instance;
}

/// <summary>Registers <see cref="SettingsMonitor{TOptions}"/>.</summary>
internal static class SettingsMonitorExtensions
{
    public static OptionsBuilder<TOptions> AddSettingsMonitor<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions>(this OptionsBuilder<TOptions> builder)
        where TOptions : class, IRedisOptions
    {
        var name = builder.Name;
        builder.Services.TryAddSingleton(static services => new SettingsMonitor<TOptions>(services));
        return builder.PostConfigure<SettingsMonitor<TOptions>>((options, monitor) => options.FindReloadedLogin = monitor.GetLogins(name).Find);
    }
}
