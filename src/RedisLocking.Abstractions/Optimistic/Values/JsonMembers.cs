using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.Optimistic;

/// <summary>Describes the members of a JSON contract.</summary>
internal static class JsonMembers
{
    public static string GetMemberName(this JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    /// <summary>Determines whether the application has excluded the property from the stored value.</summary>
    public static bool IsIgnored(this JsonPropertyInfo property)
    {
        if (property.Get is null)
            return true;

        var member = property.AttributeProvider as MemberInfo;
        if (member?.GetCustomAttribute<JsonIgnoreAttribute>() is { } attribute)
            return attribute.Condition is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting or JsonIgnoreCondition.WhenReading;

        // These options don't apply to collections.
        var ignoresReadOnly = member is FieldInfo ? property.Options.IgnoreReadOnlyFields : property.Options.IgnoreReadOnlyProperties;
        return ignoresReadOnly && property.Set is null && !IsCollection(property.PropertyType);
    }

    public static bool IsCollection(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    /// <summary>Determines whether the serializer can create a collection of this type. The contract doesn't show that, so this method tries it.</summary>
    public static bool CanCreateCollection(this JsonTypeInfo contract)
    {
        try
        {
            _ = JsonSerializer.Deserialize(contract.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", contract);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }
}
