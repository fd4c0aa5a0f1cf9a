using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Determines the JSON properties of a type. Names are compared by letters and digits only, so that every naming policy matches.</summary>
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
            var property = GetJsonMembers(type).FirstOrDefault(member => IsNamed(member, segment));
            if (property.Type is null)
                return false;
            type = UnwrapNullable(property.Type);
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
            var property = GetJsonMembers(type).FirstOrDefault(member => IsNamed(member, segment));
            if (property.Type is null)
                return false;
            type = UnwrapNullable(property.Type);
        }

        return !IsPlainObject(type);
    }

    /// <summary>Returns the JSON names of a plain type's properties, or null if they're unknown.</summary>
    public static IReadOnlyList<string>? GetNames(ITypeSymbol type) =>
        IsPlainObject(type) ? [.. GetJsonMembers(type).Select(member => member.JsonName ?? ToCamelCase(member.Name)).Distinct(StringComparer.Ordinal)] : null;

    private static bool IsNamed((string Name, string? JsonName, ITypeSymbol Type) member, string segment) =>
        Normalize(member.Name) == Normalize(segment) || (member.JsonName is not null && Normalize(member.JsonName) == Normalize(segment));

    // A plain type is an application's class or struct whose JSON consists of exactly its properties and fields.
    private static bool IsPlainObject(ITypeSymbol type)
    {
        if (type is not INamedTypeSymbol { TypeKind: TypeKind.Class or TypeKind.Struct, IsAbstract: false, SpecialType: SpecialType.None })
            return false;

        var isCollection = type.AllInterfaces.Any(implemented => implemented.SpecialType == SpecialType.System_Collections_IEnumerable);
        var isFrameworkType = type.ContainingNamespace?.ToDisplayString().StartsWith("System", StringComparison.Ordinal) is true;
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

    private static IEnumerable<(string Name, string? JsonName, ITypeSymbol Type)> GetJsonMembers(ITypeSymbol type) =>
        from owner in GetTypeHierarchy(type)
        from member in owner.GetMembers()
        let memberType = member switch
        {
            IPropertySymbol { IsStatic: false, IsIndexer: false, Name: not "EqualityContract" } property => property.Type,
            IFieldSymbol { IsStatic: false, IsImplicitlyDeclared: false, DeclaredAccessibility: Accessibility.Public } field => field.Type,
            _ => null,
        }
        where memberType is not null
        let named = member.GetAttributes()
            .FirstOrDefault(attribute => attribute.AttributeClass?.Name is "JsonPropertyNameAttribute" or "JsonPropertyAttribute")
        select (member.Name, named?.ConstructorArguments.FirstOrDefault().Value as string, memberType);

    private static ITypeSymbol UnwrapNullable(ITypeSymbol type) =>
        type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T, TypeArguments: [var value] } ? value : type;

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    private static string ToCamelCase(string name) => name.Length == 0 ? name : char.ToLowerInvariant(name[0]) + name[1..];

    private static IEnumerable<ITypeSymbol> GetTypeHierarchy(ITypeSymbol? type)
    {
        for (; type is not null && type.SpecialType != SpecialType.System_Object; type = type.BaseType)
            yield return type;
    }
}
