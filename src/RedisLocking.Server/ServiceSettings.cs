using Microsoft.Extensions.Options;
using RedisLocking.Configuration;
using RedisLocking.Optimistic;
using RedisLocking.Optimistic.Configuration;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Settings;
using RedisLocking.Server.Telemetry;
using RedisLocking.Settings;

namespace RedisLocking.Server;

/// <summary>Validates the configuration sections that the service reads. If there are errors, the service reports them and fails to start.</summary>
internal static class ServiceSettings
{
    /// <summary>The variable that contains the password if the Helm chart runs Redis itself. The service only validates it.</summary>
    private const string EmbeddedPasswordVariable = "EMBEDDED_REDIS_PASSWORD";

    // Maps the library's option classes to the section names that the user writes in the service's configuration.
    private static readonly (string Options, string Section)[] SectionNames =
        [($"{nameof(RedisLockOptions)}.", "Redis:"), ($"{nameof(RedisStoreOptions)}.", "Store:")];

    /// <summary>Checks the sections, and converts their values to the formats that the configuration binder accepts.</summary>
    /// <returns>The unknown names that might belong to another program.</returns>
    /// <exception cref="OptionsValidationException">A setting is invalid.</exception>
    public static IReadOnlyList<string> CheckAndNormalize(ConfigurationManager configuration)
    {
        var reader = new SettingsReader();
        reader.Read(configuration.GetSection(ServiceOptions.Section), [.. SettingDefinition.FromProperties(typeof(ServiceOptions)), .. AccessOptions.Settings]);
        reader.Read(configuration.GetSection(MetricsPort.Section), MetricsPort.Settings, isShared: true);
        reader.Read(configuration.GetSection("Redis"), RedisLockSection.Definitions, isShared: true);
        reader.Read(configuration.GetSection("Store"), [.. RedisStoreSection.Definitions, MemoryLimit.Setting], isShared: true);
        if (reader.Errors is { Count: > 0 } errors)
            throw CreateException(errors);

        ThrowIfEmbeddedPasswordIsInvalid(configuration);
        configuration.AddInMemoryCollection(reader.NormalizedValues);
        return [.. reader.UnknownNames];
    }

    /// <summary>Validates the bound options. The host would do the same, but would log a stack trace.</summary>
    /// <exception cref="OptionsValidationException">An option is invalid.</exception>
    public static void ValidateOptions(IServiceProvider services)
    {
        try
        {
            // All validators are synchronous, so this doesn't block.
            services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync(CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (OptionsValidationException exception)
        {
            throw CreateException(exception.Failures);
        }
        catch (AggregateException aggregate) when (aggregate.InnerExceptions.All(inner => inner is OptionsValidationException))
        {
            throw CreateException(aggregate.InnerExceptions.Cast<OptionsValidationException>().SelectMany(inner => inner.Failures));
        }
    }

    /// <summary>Creates the exception that reports the errors and prevents the service from starting.</summary>
    public static OptionsValidationException CreateException(IEnumerable<string> errors) =>
        new(ServiceOptions.Section, typeof(ServiceOptions), [.. errors.Select(UseSectionNames).Distinct(StringComparer.Ordinal)]);

    // The chart's Redis doesn't start with such a password, so the service would only report an outage. An external Redis can accept it.
    private static void ThrowIfEmbeddedPasswordIsInvalid(ConfigurationManager configuration)
    {
        var password = configuration[EmbeddedPasswordVariable] ?? "";
        if (password.Any(char.IsControl))
        {
            throw CreateException(
                ["The Redis password contains a control character, such as a trailing line break. Recreate its Secret, with 'printf %s' instead of 'echo'."]);
        }
    }

    // For example, "RedisLockOptions.KeyPrefix" becomes "Redis:KeyPrefix".
    private static string UseSectionNames(string error)
    {
        foreach (var (options, section) in SectionNames)
            error = error.Replace(options, section, StringComparison.Ordinal);
        return error;
    }
}
