using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Provides information about the whole project. Each value is computed on first use, so a project without attributes has no cost.</summary>
internal sealed class AnalyzedProject(Compilation compilation)
{
    private readonly Lazy<Library[]> _libraries = new(() => [.. Library.FindAll(compilation)]);

    private readonly Lazy<ILookup<ISymbol, INamedTypeSymbol>> _derivedTypes = new(() => GroupTypesByBaseType(compilation.Assembly));

    public IAssemblySymbol Assembly => compilation.Assembly;

    public SourceNames Names { get; } = new(compilation);

    public IReadOnlyList<Library> Libraries => _libraries.Value;

    public bool IsExecutable => compilation.Options.OutputKind is OutputKind.ConsoleApplication or OutputKind.WindowsApplication;

    /// <summary>Gets a value indicating whether the project contains xUnit, NUnit, MSTest or TUnit tests.</summary>
    public bool HasTests =>
        Names.Find("Fact", "Theory", "Test", "TestCase", "TestCaseSource", "TestMethod").Any(name => SourceNames.GetQualified(name).Parent is AttributeSyntax);

    public bool References(string assembly) => compilation.ReferencedAssemblyNames.Any(reference => reference.Name == assembly);

    /// <summary>Returns the type and the project's types that derive from it, and therefore inherit its attributes.</summary>
    public IEnumerable<INamedTypeSymbol> WithDerivedTypes(INamedTypeSymbol type) =>
        type.IsSealed || type.IsStatic ? [type] : _derivedTypes.Value[type].Prepend(type);

    /// <summary>Determines whether the type is the request of a FastEndpoints <c>Endpoint&lt;TRequest, …&gt;</c> in this project.</summary>
    public bool IsRequestOfFastEndpoint(INamedTypeSymbol type)
    {
        if (compilation.GetTypeByMetadataName("FastEndpoints.Endpoint`2") is not { } endpoint)
            return false;

        var requestTypes = _derivedTypes.Value[endpoint]
            .SelectMany(TypeNames.WithBaseTypes)
            .Where(baseType => LockingTypes.AreSame(baseType, endpoint))
            .Select(baseType => baseType.TypeArguments[0]);
        return requestTypes.Any(requestType => LockingTypes.AreSame(requestType, type));
    }

    /// <summary>Determines whether this project is a library, and the symbol is accessible to the projects that reference it.</summary>
    public bool Exports(ISymbol symbol) => !IsExecutable && IsVisible(symbol);

    /// <summary>Returns the types of this project and of the referenced libraries that might use RedisLocking.</summary>
    public IEnumerable<INamedTypeSymbol> GetApplicationTypes() =>
        Libraries.Select(library => library.Assembly).Prepend(Assembly).SelectMany(assembly => GetTypes(assembly.GlobalNamespace));

    // Lists each type under all of its direct and indirect base types.
    private static ILookup<ISymbol, INamedTypeSymbol> GroupTypesByBaseType(IAssemblySymbol assembly)
    {
        var pairs =
            from type in GetTypes(assembly.GlobalNamespace)
            from baseType in type.BaseType.WithBaseTypes()
            select (BaseType: baseType.OriginalDefinition, DerivedType: type);
        return pairs.ToLookup(ISymbol (pair) => pair.BaseType, pair => pair.DerivedType, SymbolEqualityComparer.Default);
    }

    private static IEnumerable<INamedTypeSymbol> GetTypes(INamespaceOrTypeSymbol container) =>
        container.GetMembers().OfType<INamespaceOrTypeSymbol>()
            .SelectMany(member => member is INamedTypeSymbol type ? GetTypes(type).Prepend(type) : GetTypes(member));

    private bool IsVisible(ISymbol symbol)
    {
        var isAccessible = symbol.DeclaredAccessibility switch
        {
            Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal => true,
            Accessibility.Internal or Accessibility.ProtectedAndInternal =>
                Assembly.HasAttribute("System.Runtime.CompilerServices.InternalsVisibleToAttribute"),
            _ => false,
        };
        return isAccessible && (symbol.ContainingType is null || IsVisible(symbol.ContainingType));
    }
}
