using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Configuration;
using RedisLocking.Core.Requests.SetUp;
using StackExchange.Redis;

namespace RedisLocking.DependencyInjection;

/// <summary>Makes the application fail to start if a provider or store has an invalid connection string, or a setting that would be misread.</summary>
/// <remarks>
/// These errors are thrown when the service is created, not when its options are validated, because they don't matter to a host that has replaced the
/// service. If there are any, the check resolves the service at startup, which throws only if the service is still in use. As for a missing connection
/// string, a host with a test server and a host that only generates an API document are exempt.
/// </remarks>
internal static class SettingsCheck
{
    /// <summary>Adds the check to the host's validation at startup. The factory of the service must call <see cref="ThrowIfInvalid"/>.</summary>
    /// <param name="builder">The builder of the service's options.</param>
    /// <param name="key">The service key, or null for the default service.</param>
    /// <param name="hasClientFactory">Whether the application passed a factory for its own client to the registration.</param>
    public static void AddSettingsCheck<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions, TService>(
        this OptionsBuilder<TOptions> builder, object? key, bool hasClientFactory)
        where TOptions : class, IRedisOptions
    {
        var name = builder.Name;
        builder.Services.AddOptions<Trigger>($"{typeof(TOptions).Name}:{name}")
            .Configure<IServiceProvider>((_, services) => Run(services))
            .ValidateOnStart();

        void Run(IServiceProvider services)
        {
            if (TryGetOptions<TOptions>(services, name) is not { } options)
                return;

            var hasErrors = FindErrors(options).Count > 0 || (!hasClientFactory && UsesInvalidDefault(services, options));
            if (hasErrors && !BuildTime.IsGeneratingDocument && !TestHost.HasTestServer(services))
                _ = key is null ? services.GetService<TService>() : services.GetKeyedService<TService>(key);
        }
    }

    /// <exception cref="OptionsValidationException">A connection string is invalid, or a setting would be misread.</exception>
    public static void ThrowIfInvalid(string name, IRedisOptions options)
    {
        var errors = FindErrors(options);
        if (errors.Count > 0)
            throw new OptionsValidationException(name, options.GetType(), errors);
    }

    private static List<string> FindErrors(IRedisOptions options)
    {
        var connectionErrors = RedisLockOptionsRules.FindConnectionStringErrors(options).Select(error => $"{options.GetType().Name}.{error}");
        return [.. connectionErrors, .. options.SettingErrors];
    }

    // Options without a connection string use the registered client, or else ConnectionStrings:Redis.
    private static bool UsesInvalidDefault(IServiceProvider services, IRedisOptions options)
    {
        var isClientRegistered = services.GetService<IServiceProviderIsService>()?.IsService(typeof(IConnectionMultiplexer)) is true;
        if (options.ConnectionStrings.Count > 0 || isClientRegistered)
            return false;

        var connectionString = services.GetService<IConfiguration>()?[ConnectionString.ConfigurationKey];
        return !string.IsNullOrWhiteSpace(connectionString) && RedisLockOptionsRules.ValidateConnectionString(connectionString) is not null;
    }

    private static TOptions? TryGetOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions>(
        IServiceProvider services, string name)
        where TOptions : class
    {
        try
        {
            return services.GetRequiredService<IOptionsMonitor<TOptions>>().Get(name);
        }
        catch (OptionsValidationException)
        {
            return null; // The validation of the options already reports this.
        }
    }

    /// <summary>Empty options whose validation runs the check before any hosted service starts.</summary>
    internal sealed class Trigger;
}
