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

/// <summary>Checks the sections of the configuration that the service reads. If there are mistakes, the service does not start, and reports all of them.</summary>
internal static class OwnSettings
{
    // The names of the options in the library, and the names that the user of the service has typed.
    private static readonly (string Options, string Section)[] Names = [($"{nameof(RedisLockOptions)}.", "Redis:"), ($"{nameof(RedisStoreOptions)}.", "Store:")];

    /// <summary>Checks the sections, and converts values to the form that the framework reads.</summary>
    /// <returns>The unknown names that might belong to another program, and the warnings to log.</returns>
    /// <exception cref="OptionsValidationException">There is a mistake.</exception>
    public static (IReadOnlyList<string> UnknownNames, IReadOnlyList<string> Warnings) Check(ConfigurationManager configuration)
    {
        var service = new SettingsReader();
        service.Read(configuration.GetSection(ServiceOptions.Section),
            [.. SettingDefinition.FromProperties(typeof(ServiceOptions)), .. AccessOptions.Settings]);
        service.Read(configuration.GetSection(MetricsPort.Section), MetricsPort.Settings, isShared: true);

        // The library logs the warnings for these sections when it binds them.
        var library = new SettingsReader();
        library.Read(configuration.GetSection("Redis"), RedisLockSection.Definitions, isShared: true);
        library.Read(configuration.GetSection("Store"), [.. RedisStoreSection.Definitions, MemoryLimit.Setting], isShared: true);

        string[] errors = [.. service.Mistakes, .. library.Mistakes];
        if (errors.Length > 0)
            throw Wrong(errors);

        configuration.AddInMemoryCollection([.. service.NormalizedValues, .. library.NormalizedValues]);
        return ([.. service.UnknownNames, .. library.UnknownNames], [.. service.Warnings]);
    }

    /// <summary>Checks the options. The host would do the same, but would log a stack trace.</summary>
    /// <exception cref="OptionsValidationException">There is a mistake.</exception>
    public static void Validate(IServiceProvider services)
    {
        try
        {
            services.GetRequiredService<IStartupValidator>().Validate();
        }
        catch (OptionsValidationException one)
        {
            throw Wrong(one.Failures);
        }
        catch (AggregateException several) when (several.InnerExceptions.All(one => one is OptionsValidationException))
        {
            throw Wrong(several.InnerExceptions.Cast<OptionsValidationException>().SelectMany(one => one.Failures));
        }
    }

    /// <summary>The exception that stops the start and reports the mistakes.</summary>
    public static OptionsValidationException Wrong(IEnumerable<string> mistakes) =>
        new(ServiceOptions.Section, typeof(ServiceOptions), [.. mistakes.Select(Rename).Distinct(StringComparer.Ordinal)]);

    private static string Rename(string mistake) => Names.Aggregate(mistake, (text, name) => text.Replace(name.Options, name.Section, StringComparison.Ordinal));
}
