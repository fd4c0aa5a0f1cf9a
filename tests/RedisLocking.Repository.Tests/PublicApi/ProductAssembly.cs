using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.PublicApi;

/// <summary>Reads the public types of a compiled product assembly, as an application's compiler sees them.</summary>
internal static class ProductAssembly
{
    public static TheoryData<string> Names => [.. ProjectFile.ReadAll("src").Where(project => !project.IsAnalyzer).Select(project => project.Assembly)];

    public static IReadOnlyList<INamedTypeSymbol> GetPublicTypes(string assembly)
    {
        var compilation = CSharpCompilation.Create("An application", references: RuntimeReferences.ByName.Values);
        var symbol = (IAssemblySymbol)compilation.GetAssemblyOrModuleSymbol(RuntimeReferences.ByName[assembly])!;
        return GetPublicTypes(symbol);
    }

    public static IReadOnlyList<INamedTypeSymbol> GetPublicTypes(IAssemblySymbol assembly) => [.. GetAllTypes(assembly.GlobalNamespace).Where(IsPublic)];

    private static bool IsPublic(ISymbol symbol) =>
        symbol.DeclaredAccessibility is Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal
        && (symbol.ContainingType is null || IsPublic(symbol.ContainingType));

    private static IEnumerable<INamedTypeSymbol> GetAllTypes(INamespaceOrTypeSymbol container) =>
        container.GetMembers().OfType<INamespaceOrTypeSymbol>()
            .SelectMany(member => member is INamedTypeSymbol type ? GetAllTypes(type).Prepend(type) : GetAllTypes(member));
}
