using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Analyzers.Projects;

/// <summary>
/// Finds the uses of an identifier in all files of a project, including generated ones. This lets a rule search the whole project on demand
/// instead of in a compilation end action, so an IDE can show the rule's diagnostics while the user types.
/// </summary>
internal sealed class SourceNames(Compilation compilation)
{
    // An IDE creates a new compilation for each edit, but reuses the syntax trees of the unchanged files.
    private static readonly ConditionalWeakTable<SyntaxTree, HashSet<string>> NamesByTree = new();

    private readonly ConcurrentDictionary<string, SimpleNameSyntax[]> _uses = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<SyntaxTree, SemanticModel> _models = new();
    private readonly ConcurrentDictionary<SyntaxNode, ISymbol[]> _symbols = new();

    /// <summary>Returns the uses of the identifiers, excluding declarations and comments.</summary>
    public IEnumerable<SimpleNameSyntax> Find(params string[] names) => names.SelectMany(name => _uses.GetOrAdd(name, Search));

    public bool ContainsAny(params string[] names) => Find(names).Any();

    /// <summary>Returns the symbols to which the node might refer. The list is empty if the node can't be resolved.</summary>
    public IReadOnlyList<ISymbol> Bind(SyntaxNode node) => _symbols.GetOrAdd(node, BindCore);

    public IMethodSymbol GetDeclaredMethod(MethodDeclarationSyntax method) => GetModel(method).GetDeclaredSymbol(method)!;

    /// <summary>Returns the value of a constant string, or null for any other node.</summary>
    public string? GetConstantString(SyntaxNode node) => GetModel(node).GetConstantValue(node).Value as string;

    /// <summary>Returns the name including its qualifier, such as <c>orders.Pay</c> for <c>Pay</c>.</summary>
    public static ExpressionSyntax GetQualified(SimpleNameSyntax name) => name.Parent switch
    {
        MemberAccessExpressionSyntax access when access.Name == name => access,
        QualifiedNameSyntax qualified when qualified.Right == name => qualified,
        MemberBindingExpressionSyntax binding => binding,
        _ => name,
    };

    /// <summary>Returns the name without its qualifier, or null if the expression isn't a name.</summary>
    public static SimpleNameSyntax? GetUnqualified(ExpressionSyntax expression) => expression switch
    {
        MemberAccessExpressionSyntax access => access.Name,
        QualifiedNameSyntax qualified => qualified.Right,
        MemberBindingExpressionSyntax binding => binding.Name,
        _ => expression as SimpleNameSyntax,
    };

    private static IEnumerable<SimpleNameSyntax> GetNames(SyntaxTree tree) => tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>();

    private static HashSet<string> BuildIndex(SyntaxTree tree) => new(GetNames(tree).Select(name => name.Identifier.ValueText), StringComparer.Ordinal);

    private SimpleNameSyntax[] Search(string name) =>
    [
        .. compilation.SyntaxTrees
            .Where(tree => NamesByTree.GetValue(tree, BuildIndex).Contains(name))
            .SelectMany(GetNames)
            .Where(use => use.Identifier.ValueText == name),
    ];

    [SuppressMessage("MicrosoftCodeAnalysisCorrectness", "RS1030", Justification = "Only the few nodes with a matching name are bound, and each only once.")]
    private SemanticModel GetModel(SyntaxNode node) => _models.GetOrAdd(node.SyntaxTree, tree => compilation.GetSemanticModel(tree));

    private ISymbol[] BindCore(SyntaxNode node)
    {
        var symbolInfo = GetModel(node).GetSymbolInfo(node);
        return symbolInfo.Symbol is { } symbol ? [symbol] : [.. symbolInfo.CandidateSymbols];
    }
}
