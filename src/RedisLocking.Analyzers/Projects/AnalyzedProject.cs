using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Facts about a whole project. Each is computed when a rule first needs it, so a project without attributes pays for none.</summary>
internal sealed class AnalyzedProject(Compilation compilation)
{
    private readonly Lazy<Library[]> _libraries = new(() => [.. Library.Of(compilation)]);

    private readonly Lazy<ILookup<ISymbol, INamedTypeSymbol>> _derivedTypes = new(() =>
        TypesIn(compilation.Assembly.GlobalNamespace)
            .SelectMany(type => type.BaseType.WithBaseTypes().Select(parent => (Parent: parent.OriginalDefinition, Type: type)))
            .ToLookup(ISymbol (pair) => pair.Parent, pair => pair.Type, SymbolEqualityComparer.Default));

    public IAssemblySymbol Assembly => compilation.Assembly;

    public SourceNames Names { get; } = new(compilation);

    public IReadOnlyList<Library> Libraries => _libraries.Value;

    public bool IsExecutable => compilation.Options.OutputKind is OutputKind.ConsoleApplication or OutputKind.WindowsApplication;

    /// <summary>Whether it has tests of xUnit, NUnit, MSTest or TUnit.</summary>
    public bool HasTests => Names.Find("Fact", "Theory", "Test", "TestCase", "TestCaseSource", "TestMethod").Any(name => SourceNames.Qualified(name).Parent is AttributeSyntax);

    public bool References(string assembly) => compilation.ReferencedAssemblyNames.Any(reference => reference.Name == assembly);

    /// <summary>The type, and the types of the project that inherit its attributes.</summary>
    public IEnumerable<INamedTypeSymbol> WithDerivedTypes(INamedTypeSymbol type) => type.IsSealed || type.IsStatic ? [type] : _derivedTypes.Value[type].Prepend(type);

    /// <summary>Whether an endpoint of this project extends <c>Endpoint&lt;TRequest, …&gt;</c> of FastEndpoints with the type as its request.</summary>
    public bool IsRequestOfFastEndpoint(INamedTypeSymbol type) =>
        compilation.GetTypeByMetadataName("FastEndpoints.Endpoint`2") is { } endpoint
        && _derivedTypes.Value[endpoint].SelectMany(TypeNames.WithBaseTypes)
            .Any(parent => LockingTypes.Same(parent, endpoint) && LockingTypes.Same(parent.TypeArguments[0], type));

    /// <summary>Whether this is a library, and the projects that reference it can use the symbol.</summary>
    public bool Exports(ISymbol symbol) => !IsExecutable && IsVisible(symbol);

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol container) =>
        container.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(member => member is INamedTypeSymbol type ? TypesIn(type).Prepend(type) : TypesIn(member));

    private bool IsVisible(ISymbol symbol) =>
        symbol.DeclaredAccessibility switch
        {
            Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal => true,
            Accessibility.Internal or Accessibility.ProtectedAndInternal => Assembly.HasAttribute("System.Runtime.CompilerServices.InternalsVisibleToAttribute"),
            _ => false,
        }
        && (symbol.ContainingType is null || IsVisible(symbol.ContainingType));
}
