using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Analyzers.CodeFixes;

/// <summary>Chooses names for the lease variables that a code fix declares in one document.</summary>
internal sealed class LeaseNames(SemanticModel model)
{
    private readonly List<(SyntaxNode Scope, string Name)> _reserved = [];

    /// <summary>Returns a name for a variable that the statement will declare. It conflicts with no existing name and no previous result.</summary>
    /// <param name="statement">A top-level statement, or a statement that is directly in a block.</param>
    public string Reserve(StatementSyntax statement)
    {
        var scope = statement.Parent is GlobalStatementSyntax global ? global.Parent! : statement.Parent!;
        var visibleNames = model.LookupSymbols(statement.SpanStart).Select(symbol => symbol.Name);

        // The variables of nested scopes aren't visible at the statement, but they can't have the same name as the new variable either.
        var namesInScope = scope.DescendantTokens().Where(token => token.IsKind(SyntaxKind.IdentifierToken)).Select(token => token.ValueText);
        var reservedNames = _reserved.Where(other => other.Scope.Span.OverlapsWith(scope.Span)).Select(other => other.Name);
        var usedNames = new HashSet<string>([.. visibleNames, .. namesInScope, .. reservedNames], StringComparer.Ordinal);

        var name = "lease";
        for (var suffix = 2; usedNames.Contains(name); suffix++)
            name = $"lease{suffix}";

        _reserved.Add((scope, name));
        return name;
    }
}
