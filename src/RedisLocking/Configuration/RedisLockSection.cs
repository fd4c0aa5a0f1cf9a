using Microsoft.Extensions.Configuration;
using RedisLocking.Settings;

namespace RedisLocking.Configuration;

/// <summary>Reads <see cref="RedisLockOptions"/> from a configuration section.</summary>
internal static class RedisLockSection
{
    /// <summary>The name of the section that <c>AddRedisLocks</c> reads.</summary>
    public const string DefaultName = "RedisLocking";

    /// <summary>The configuration key of an application's key prefix, which the lock service and <c>redislock</c> also read.</summary>
    public const string KeyPrefixKey = $"{DefaultName}:{nameof(RedisLockOptions.KeyPrefix)}";

    /// <summary>Gets the settings that the section can contain.</summary>
    public static IReadOnlyList<SettingDefinition> Definitions { get; } =
        [.. SettingDefinition.FromProperties(typeof(RedisLockOptions)).Select(WithNestedSettings)];

    /// <summary>Binds a section to the options, and records its errors and warnings in them.</summary>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A value can't be converted to the type of its option.</exception>
    public static void Bind(IConfiguration section, RedisLockOptions options)
    {
        // A section with a different name, such as Redis, often contains the settings of a cache as well.
        var sectionName = (section as IConfigurationSection)?.Key;
        var isShared = !DefaultName.Equals(sectionName, StringComparison.OrdinalIgnoreCase);
        var (values, errors, warnings) = OptionsSection.Read<RedisLockOptions>(section, Definitions, isShared);
        values.Bind(options);
        options.SettingErrors = [.. options.SettingErrors, .. errors];
        options.SettingWarnings = [.. options.SettingWarnings, .. warnings];
    }

    private static SettingDefinition WithNestedSettings(SettingDefinition definition)
    {
        if (definition.Type != typeof(DeadlockOptions))
            return definition;
        return definition with { Children = SettingDefinition.FromProperties(typeof(DeadlockOptions)) };
    }
}
