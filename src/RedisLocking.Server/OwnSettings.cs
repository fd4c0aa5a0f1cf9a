using Microsoft.Extensions.Options;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Settings;
using RedisLocking.Server.Telemetry;

namespace RedisLocking.Server;

/// <summary>Checks the sections of the configuration that the service reads. If there are mistakes, the service does not start, and reports all of them.</summary>
internal static class OwnSettings
{
    // The names of the options in the library, and the names that the user of the service has typed.
    private static readonly (string Options, string Section)[] Names = [($"{nameof(RedisLockOptions)}.", "Redis:"), ($"{nameof(RedisStoreOptions)}.", "Store:")];

    /// <summary>Checks the sections, and converts values to the form that the framework reads.</summary>
    /// <returns>Unknown names that may belong to another program. They have no effect.</returns>
    /// <exception cref="OptionsValidationException">There is a mistake.</exception>
    public static IReadOnlyList<string> Check(ConfigurationManager configuration)
    {
        var reader = new SettingsReader();
        reader.Read(configuration.GetSection(ServiceOptions.Section), [.. KnownSetting.Of(typeof(ServiceOptions)), .. AccessOptions.Settings]);
        reader.Read(configuration.GetSection("Redis"), KnownSetting.Of(typeof(RedisLockOptions)), isShared: true);
        reader.Read(configuration.GetSection("Store"), [.. KnownSetting.Of(typeof(RedisStoreOptions)), MemoryLimit.Setting], isShared: true);
        reader.Read(configuration.GetSection(MetricsPort.Section), MetricsPort.Settings, isShared: true);
        if (reader.Mistakes.Count > 0)
            throw Wrong(reader.Mistakes);
        configuration.AddInMemoryCollection(reader.Rewritten);
        return reader.Unknown;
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
