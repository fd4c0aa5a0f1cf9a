using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Determines the JSON properties of a type. Names are compared by letters and digits only, so that every naming policy matches.</summary>
/// <remarks>Only the properties of a plain object are known: an application's class or struct whose JSON consists of its properties and fields.</remarks>
internal static class BodyShape
{
    /// <summary>
    /// Determines whether the JSON might have a value at the path. Also returns true if that is unknown, because the type has a converter or
    /// accepts any property.
    /// </summary>
    public static bool MightHave(ITypeSymbol type, IEnumerable<string> path)
    {
        foreach (var segment in path)
        {
            if (!IsPlainObject(type))
                return true;
            if (FindMember(type, segment) is not { } member)
                return false;
            type = UnwrapNullable(member.Type);
        }

        return true;
    }

    /// <summary>Determines whether the path leads through known properties to a value that isn't a plain object.</summary>
    public static bool HasValue(ITypeSymbol type, IEnumerable<string> path)
    {
        foreach (var segment in path)
        {
            if (!IsPlainObject(type))
                return false;
            if (FindMember(type, segment) is not { } member)
                return false;
            type = UnwrapNullable(member.Type);
        }

        return !IsPlainObject(type);
    }

    /// <summary>Returns the JSON names of a plain object's properties, or null if they're unknown.</summary>
    public static IReadOnlyList<string>? GetNames(ITypeSymbol type)
    {
        if (!IsPlainObject(type))
            return null;

        var names = GetJsonMembers(type).Select(member => member.JsonName ?? ToCamelCase(member.Name));
        return [.. names.Distinct(StringComparer.Ordinal)];
    }

    private static JsonMember? FindMember(ITypeSymbol type, string segment) => GetJsonMembers(type).FirstOrDefault(member => IsNamed(member, segment));

    private static bool IsNamed(JsonMember member, string segment) =>
        Normalize(member.Name) == Normalize(segment) || (member.JsonName is not null && Normalize(member.JsonName) == Normalize(segment));

    private static bool IsPlainObject(ITypeSymbol type)
    {
        if (type is not INamedTypeSymbol { TypeKind: TypeKind.Class or TypeKind.Struct, IsAbstract: false, SpecialType: SpecialType.None })
            return false;

        var isCollection = type.AllInterfaces.Any(implemented => implemented.SpecialType == SpecialType.System_Collections_IEnumerable);
        var isFrameworkType = type.ContainingNamespace?.ToDisplayString().StartsWith("System", StringComparison.Ordinal) is true;

        // The JSON of a collection, a framework type or a type with a serializer attribute might not correspond to its members.
        if (isCollection || isFrameworkType || type.GetAttributes().Any(IsJsonAttribute))
            return false;

        return GetJsonMembers(type).Any() && !HasCustomSerializedMember(type);
    }

    private static bool HasCustomSerializedMember(ITypeSymbol type) =>
        GetTypeHierarchy(type)
            .SelectMany(owner => owner.GetMembers())
            .SelectMany(member => member.GetAttributes())
            .Any(attribute => attribute.AttributeClass?.Name is "JsonExtensionDataAttribute" or "JsonConverterAttribute");

    private static bool IsJsonAttribute(AttributeData attribute) => attribute.AttributeClass?.Name.StartsWith("Json", StringComparison.Ordinal) is true;

    private static IEnumerable<JsonMember> GetJsonMembers(ITypeSymbol type)
    {
        foreach (var member in GetTypeHierarchy(type).SelectMany(owner => owner.GetMembers()))
        {
            if (FindSerializedType(member) is { } memberType)
                yield return new JsonMember(member.Name, FindJsonName(member), memberType);
        }
    }

    // Returns the type of an instance property or a public instance field, or null for any other member. A property's accessibility and [JsonIgnore]
    // aren't checked. EqualityContract is a property that the compiler generates for records.
    private static ITypeSymbol? FindSerializedType(ISymbol member) => member switch
    {
        IPropertySymbol { IsStatic: false, IsIndexer: false, Name: not "EqualityContract" } property => property.Type,
        IFieldSymbol { IsStatic: false, IsImplicitlyDeclared: false, DeclaredAccessibility: Accessibility.Public } field => field.Type,
        _ => null,
    };

    private static string? FindJsonName(ISymbol member)
    {
        var nameAttribute = member.GetAttributes()
            .FirstOrDefault(attribute => attribute.AttributeClass?.Name is "JsonPropertyNameAttribute" or "JsonPropertyAttribute");
        return nameAttribute?.ConstructorArguments.FirstOrDefault().Value as string;
    }

    private static ITypeSymbol UnwrapNullable(ITypeSymbol type) =>
        type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T, TypeArguments: [var value] } ? value : type;

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    private static string ToCamelCase(string name) => name.Length == 0 ? name : char.ToLowerInvariant(name[0]) + name[1..];

    private static IEnumerable<ITypeSymbol> GetTypeHierarchy(ITypeSymbol? type)
    {
        for (; type is not null && type.SpecialType != SpecialType.System_Object; type = type.BaseType)
            yield return type;
    }

    /// <summary>Represents a serialized property or field. <c>JsonName</c> is null unless an attribute specifies the name.</summary>
    private sealed record JsonMember(string Name, string? JsonName, ITypeSymbol Type);
}
