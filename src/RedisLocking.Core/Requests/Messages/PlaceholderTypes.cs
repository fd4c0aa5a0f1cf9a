using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using RedisLocking.Core.Requests.Policies;
using RedisLocking.Unions;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>Determines which properties and types a placeholder can refer to. <c>RequestPath</c> in the analyzers has the same rules.</summary>
[RequiresUnreferencedCode(PlaceholderPath.TrimmingWarning)]
internal static class PlaceholderTypes
{
    // With Native AOT, reflection might not find the ToString method of a string.
    public static bool IsSingleValue(Type type) => type == typeof(string) || (!type.IsByRefLike && ValueText.HasCustomFormat(type));

    /// <summary>Determines whether the type is a single value, or a union whose cases are all single values.</summary>
    public static bool IsValue(Type type) => UnionTypes.GetCases(type, stopAt: IsSingleValue) is [_, ..] cases && cases.All(IsSingleValue);

    /// <summary>Determines whether each element of the type identifies a lock. A collection with its own <c>ToString</c> is a single value instead.</summary>
    public static bool IsListOfValues(Type type) =>
        !IsSingleValue(type)
        && FindElementType(type) is { } element
        && IsValue(element)
        && !UnionTypes.GetCases(element, stopAt: IsSingleValue).Any(ValueText.IsTuple);

    /// <summary>Returns the element type without <see cref="Nullable"/>, or null if the type isn't a list. Bytes and characters don't form a list.</summary>
    public static Type? FindElementType(Type type)
    {
        var enumerables = type.GetInterfaces().Append(type).Where(static candidate => IsConstructedFrom(candidate, typeof(IEnumerable<>))).ToList();
        if (enumerables is not [{ GenericTypeArguments: [var element] }] || element == typeof(byte) || element == typeof(char))
            return null;

        return Nullable.GetUnderlyingType(element) ?? element;
    }

    public static Type GetValueType(PropertyInfo property) => Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    /// <summary>Returns the property of the type itself that a name in a placeholder refers to, or null.</summary>
    public static PropertyInfo? FindProperty(Type type, string name) => GetOwnProperties(type).FirstOrDefault(property => property.Name == name);

    /// <summary>Returns the properties that a placeholder can refer to, which for a union include the properties of its cases.</summary>
    public static IEnumerable<PropertyInfo> GetPropertiesWithCases(Type type) =>
        UnionTypes.GetCases(type).Prepend(type).Distinct().SelectMany(GetOwnProperties);

    // The most derived type comes first, so that a property that hides another one is found. An interface also has the
    // properties of its base interfaces.
    public static IEnumerable<PropertyInfo> GetReadableProperties(Type type)
    {
        var declaringTypes = type.IsInterface ? type.GetInterfaces().Prepend(type) : GetTypeHierarchy(type);
        return declaringTypes
            .SelectMany(declaringType => declaringType.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly))
            .Where(property => property.GetMethod is { IsPublic: true } && property.GetIndexParameters().Length == 0);
    }

    // The Value property of a union is omitted, so that the name refers to a property of its cases, such as the value of a typed ID.
    private static IEnumerable<PropertyInfo> GetOwnProperties(Type type) =>
        GetReadableProperties(type).Where(property => property.Name != nameof(IUnion.Value) || !UnionTypes.IsUnion(type));

    private static IEnumerable<Type> GetTypeHierarchy(Type? type)
    {
        for (; type is not null; type = type.BaseType)
            yield return type;
    }

    private static bool IsConstructedFrom(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;
}
