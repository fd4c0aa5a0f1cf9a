using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Settings;

/// <summary>Describes a setting that a configuration section can contain.</summary>
/// <param name="Name">The key within the section.</param>
/// <param name="Type">The type of the value. For a nullable value, the underlying type.</param>
/// <param name="Children">The settings of a nested section, or of each element in a list of sections. Null for all other settings.</param>
internal sealed record SettingDefinition(string Name, Type Type, IReadOnlyList<SettingDefinition>? Children = null)
{
    public bool IsList => Type.IsConstructedGenericType && Type.GetGenericTypeDefinition() == typeof(IList<>);

    public bool IsSingleValue => !IsList && Children is null;

    /// <summary>Creates a definition for each writable property of an options class, except for callbacks.</summary>
    public static SettingDefinition[] FromProperties([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] Type optionsType) =>
    [
        .. from property in optionsType.GetProperties()
           where property.CanWrite && !property.PropertyType.IsSubclassOf(typeof(Delegate))
           select new SettingDefinition(property.Name, Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType),
    ];
}
