using System.Diagnostics.CodeAnalysis;
using RedisLocking.Settings;

namespace RedisLocking.Server.Settings;

/// <summary>A setting that the service defines, in addition to the options of the library.</summary>
internal sealed record KnownSetting(string Name, Type Type, IReadOnlyList<SettingDefinition>? Children = null) : SettingDefinition(Name, Type, Children)
{
    /// <inheritdoc cref="SettingDefinition.FromProperties"/>
    public static KnownSetting[] Of([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] Type optionsType) =>
        [.. FromProperties(optionsType).Select(definition => new KnownSetting(definition.Name, definition.Type))];
}
