using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Projects;
using RedisLocking.Core.Requests.Policies;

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
        if (path.FirstOrDefault() is not { } segment)
            return true;

        return GetJsonCases(type).Any(MightHaveIn);

        bool MightHaveIn(ITypeSymbol owner) => !IsPlainObject(owner) || (FindMember(owner, segment) is { } member && MightHave(member.Type, path.Skip(1)));
    }

    /// <summary>Returns the path of the JSON value that is spelled like <paramref name="path"/>, or null if none is known.</summary>
    /// <remarks>The names are those of the default naming policy, because the application's policy is unknown.</remarks>
    public static string? CorrectPath(IParameterSymbol body, string path)
    {
        var type = body.Type.UnwrapNullable();
        return PlaceholderCorrection.FindPath(type, PlaceholderCorrection.RemoveParameterName(path, body.Name), GetDeserializedProperties, IsValue)
            ?? PlaceholderCorrection.FindPath(type, path, GetDeserializedProperties, IsValue);
    }

    /// <summary>Returns the JSON names of a plain object's properties, or null if they're unknown.</summary>
    public static IReadOnlyList<string>? GetNames(ITypeSymbol type)
    {
        var cases = GetJsonCases(type);
        if (!cases.All(IsPlainObject))
            return null;

        var names = cases.SelectMany(GetJsonMembers).Select(member => member.DefaultJsonName);
        return [.. names.Distinct(StringComparer.Ordinal)];
    }

    // A union is serialized as its case, unless it has a converter.
    private static IReadOnlyList<ITypeSymbol> GetJsonCases(ITypeSymbol type) =>
        type.GetCases(stopAt: union => union.GetAttributes().Any(attribute => IsJsonAttribute(attribute) && !IsUnionAttribute(attribute)));

    private static bool IsUnionAttribute(AttributeData attribute) => attribute.AttributeClass?.Name is "JsonUnionAttribute";

    private static IEnumerable<(string Name, ITypeSymbol Type)> GetDeserializedProperties(ITypeSymbol type) =>
        from member in GetJsonCases(type).Where(IsPlainObject).SelectMany(GetJsonMembers)
        where member.IsDeserialized
        select (member.DefaultJsonName, member.Type.UnwrapNullable());

    // A placeholder that refers to a list locks each element.
    private static bool IsValue(ITypeSymbol type) => GetJsonCases(type).All(unionCase => HandlerInputs.IsSimple(unionCase) || IsListOfValues(unionCase));

    private static bool IsListOfValues(ITypeSymbol type) =>
        type is INamedTypeSymbol { TypeArguments: [var element] } && IsCollection(type) && GetJsonCases(element).All(HandlerInputs.IsSimple);

    private static bool IsCollection(ITypeSymbol type) =>
        type.AllInterfaces.Any(implemented => implemented.SpecialType == SpecialType.System_Collections_IEnumerable);

    private static JsonMember? FindMember(ITypeSymbol type, string segment) => GetJsonMembers(type).FirstOrDefault(member => IsNamed(member, segment));

    private static bool IsNamed(JsonMember member, string segment) =>
        Normalize(member.Name) == Normalize(segment) || (member.JsonName is not null && Normalize(member.JsonName) == Normalize(segment));

    private static bool IsPlainObject(ITypeSymbol type)
    {
        if (type is not INamedTypeSymbol { TypeKind: TypeKind.Class or TypeKind.Struct, IsAbstract: false, SpecialType: SpecialType.None })
            return false;

        var isFrameworkType = type.ContainingNamespace?.ToDisplayString().StartsWith("System", StringComparison.Ordinal) is true;

        // The JSON of a collection, a framework type or a type with a serializer attribute might not correspond to its members.
        if (IsCollection(type) || isFrameworkType || type.GetAttributes().Any(IsJsonAttribute))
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
                yield return new JsonMember(member.Name, FindJsonName(member), memberType, IsDeserialized(member));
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

    // By default, the serializer ignores fields. A property without a setter is deserialized only if a constructor has a parameter for it.
    private static bool IsDeserialized(ISymbol member)
    {
        if (member is not IPropertySymbol { DeclaredAccessibility: Accessibility.Public } property)
            return false;
        if (property.GetAttributes().Any(attribute => attribute is { AttributeClass.Name: "JsonIgnoreAttribute", NamedArguments.IsEmpty: true }))
            return false;

        var parameters = property.ContainingType.InstanceConstructors.SelectMany(constructor => constructor.Parameters);
        return property.SetMethod is { DeclaredAccessibility: Accessibility.Public }
            || parameters.Any(parameter => parameter.Name.Equals(property.Name, StringComparison.OrdinalIgnoreCase));
    }

    private static string? FindJsonName(ISymbol member)
    {
        var nameAttribute = member.GetAttributes()
            .FirstOrDefault(attribute => attribute.AttributeClass?.Name is "JsonPropertyNameAttribute" or "JsonPropertyAttribute");
        return nameAttribute?.ConstructorArguments.FirstOrDefault().Value as string;
    }

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    private static string ToCamelCase(string name) => name.Length == 0 ? name : char.ToLowerInvariant(name[0]) + name[1..];

    private static IEnumerable<ITypeSymbol> GetTypeHierarchy(ITypeSymbol? type)
    {
        for (; type is not null && type.SpecialType != SpecialType.System_Object; type = type.BaseType)
            yield return type;
    }

    /// <summary>Represents a serialized property or field. <c>JsonName</c> is null unless an attribute specifies the name.</summary>
    private sealed record JsonMember(string Name, string? JsonName, ITypeSymbol Type, bool IsDeserialized)
    {
        public string DefaultJsonName => JsonName ?? ToCamelCase(Name);
    }
}
