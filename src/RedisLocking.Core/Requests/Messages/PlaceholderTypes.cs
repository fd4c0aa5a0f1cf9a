using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>Determines which property types a placeholder can refer to. <c>RequestPath</c> in the analyzers has the same rules.</summary>
[RequiresUnreferencedCode(PlaceholderPath.TrimmingWarning)]
internal static class PlaceholderTypes
{
    // With Native AOT, reflection might not find the ToString method of a string.
    public static bool IsSingleValue(Type type) => type == typeof(string) || (!type.IsByRefLike && ValueText.HasCustomFormat(type));

    /// <summary>Determines whether each element of the type identifies a lock. A collection with its own <c>ToString</c> is a single value instead.</summary>
    public static bool IsListOfValues(Type type) =>
        !IsSingleValue(type) && FindElementType(type) is { } element && IsSingleValue(element) && !ValueText.IsTuple(element);

    /// <summary>Returns the element type without <see cref="Nullable"/>, or null if the type isn't a list. Bytes and characters don't form a list.</summary>
    public static Type? FindElementType(Type type)
    {
        var enumerables = type.GetInterfaces().Append(type).Where(static candidate => IsConstructedFrom(candidate, typeof(IEnumerable<>))).ToList();
        if (enumerables is not [{ GenericTypeArguments: [var element] }] || element == typeof(byte) || element == typeof(char))
            return null;

        return Nullable.GetUnderlyingType(element) ?? element;
    }

    private static bool IsConstructedFrom(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;
}
