using Microsoft.Extensions.Configuration;
using RedisLocking.Settings;

namespace RedisLocking.Optimistic.Configuration;

/// <summary>Reads options from a configuration section. The JSON settings and the callback are not read, because they can only be set in code.</summary>
internal static class RedisStoreSection
{
    /// <summary>Gets the settings that the section can contain.</summary>
    public static IReadOnlyList<SettingDefinition> Definitions { get; } = SettingDefinition.FromProperties(typeof(RedisStoreOptions));

    /// <summary>Applies a section to the options, and records its errors and warnings in them.</summary>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A value can't be converted to the type of its option.</exception>
    public static void Read(IConfiguration section, RedisStoreOptions options)
    {
        // The application chooses the section, so it might contain other settings as well.
        var (values, errors, warnings) = OptionsSection.Read<RedisStoreOptions>(section, Definitions, isShared: true);
        options.ConnectionString = values[nameof(options.ConnectionString)] ?? options.ConnectionString;
        options.PasswordFile = values[nameof(options.PasswordFile)] ?? options.PasswordFile;
        options.KeyPrefix = values[nameof(options.KeyPrefix)] ?? options.KeyPrefix;
        options.Partition = values[nameof(options.Partition)] ?? options.Partition;
        options.OperationDeadline = values.GetValue(nameof(options.OperationDeadline), options.OperationDeadline);
        options.SettingErrors = [.. options.SettingErrors, .. errors];
        options.SettingWarnings = [.. options.SettingWarnings, .. warnings];
    }
}
