using System.Reflection.Metadata;
using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Identifies a method in the same way in source code and in metadata. The overloads of a method have the same value.</summary>
/// <param name="Type">The full name of the declaring type, such as <c>Shop.Orders+Endpoints</c>.</param>
/// <param name="Name">The simple name of the method.</param>
internal sealed record MethodName(string Type, string Name)
{
    public static MethodName From(IMethodSymbol method) => new(GetFullName(GetDeclaringType(method)), method.Name);

    public static MethodName From(MethodDefinition method, MetadataReader metadata) =>
        new(GetFullName(method.GetDeclaringType(), metadata), metadata.GetString(method.Name));

    /// <summary>Determines whether the name of a method also identifies another public method.</summary>
    public static bool IsOverloaded(IMethodSymbol method) =>
        GetDeclaringType(method).GetMembers(method.Name).Count(member => member.DeclaredAccessibility == Accessibility.Public) > 1;

    // An extension block is a type without a name. The compiler emits its methods in the enclosing class.
    private static INamedTypeSymbol GetDeclaringType(IMethodSymbol method) =>
        method.ContainingType is { Name: "", ContainingType: { } enclosing } ? enclosing : method.ContainingType;

    private static string GetFullName(INamedTypeSymbol type)
    {
        if (type.ContainingType is { } enclosing)
            return $"{GetFullName(enclosing)}+{type.MetadataName}";

        return type.ContainingNamespace.IsGlobalNamespace ? type.MetadataName : $"{type.ContainingNamespace.ToDisplayString()}.{type.MetadataName}";
    }

    private static string GetFullName(TypeDefinitionHandle handle, MetadataReader metadata)
    {
        var type = metadata.GetTypeDefinition(handle);
        var name = metadata.GetString(type.Name);
        if (type.IsNested)
            return $"{GetFullName(type.GetDeclaringType(), metadata)}+{name}";

        var typeNamespace = metadata.GetString(type.Namespace);
        return typeNamespace.Length == 0 ? name : $"{typeNamespace}.{name}";
    }
}
