using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Recognizes the types of other frameworks by their full names, without type arguments.</summary>
internal static class TypeNames
{
    public static IEnumerable<INamedTypeSymbol> WithBaseTypes(this INamedTypeSymbol? type)
    {
        for (; type is not null; type = type.BaseType)
            yield return type;
    }

    /// <summary>Returns the type, its base types and its interfaces.</summary>
    public static IEnumerable<INamedTypeSymbol> WithSupertypes(this INamedTypeSymbol type) => type.WithBaseTypes().Concat(type.AllInterfaces);

    /// <summary>Determines whether the type is, extends or implements any of the specified types.</summary>
    public static bool Is(this INamedTypeSymbol type, params string[] fullNames) =>
        type.WithSupertypes().Any(super => fullNames.Any(name => HasFullName(super, name)));

    public static bool HasAttribute(this ISymbol symbol, params string[] fullNames) =>
        symbol.GetAttributes().Any(attribute => attribute.AttributeClass?.Is(fullNames) is true);

    /// <summary>Determines whether the type, a base type or an interface has any of the specified attributes.</summary>
    public static bool InheritsAttribute(this INamedTypeSymbol type, params string[] fullNames) =>
        type.WithSupertypes().Any(super => super.HasAttribute(fullNames));

    public static bool NameEndsWith(this ISymbol symbol, params string[] suffixes) =>
        suffixes.Any(suffix => symbol.Name.EndsWith(suffix, StringComparison.Ordinal));

    // The simple name is compared first, because formatting the namespace allocates.
    private static bool HasFullName(INamedTypeSymbol type, string fullName) =>
        fullName.EndsWith(type.Name, StringComparison.Ordinal) && fullName == $"{type.ContainingNamespace?.ToDisplayString()}.{type.Name}";
}
