using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Templates;

namespace RedisLocking.Analyzers.CodeFixes;

/// <summary>Fixes RL0002 by replacing the placeholder with the one that was probably intended, if there is one.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
internal sealed class RewritePlaceholderFix : CodeFixProvider
{
    public override ImmutableArray<string> FixableDiagnosticIds { get; } = [Rules.UnknownPlaceholder.Id];

    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var root = await context.Document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false);
        foreach (var diagnostic in context.Diagnostics)
        {
            var properties = diagnostic.Properties;
            if (!properties.TryGetValue(PlaceholderError.PlaceholderKey, out var placeholder))
                continue;
            if (!properties.TryGetValue(PlaceholderError.ReplacementKey, out var replacement))
                continue;
            if (root?.FindNode(diagnostic.Location.SourceSpan, getInnermostNodeForTie: true) is not LiteralExpressionSyntax literal)
                continue;
            if (!literal.Token.Text.Contains(placeholder!))
                continue;

            var codeAction = CodeAction.Create(
                $"Replace with {replacement}",
                _ => Task.FromResult(Rewrite(context.Document, root, literal, placeholder!, replacement!)),
                equivalenceKey: replacement);
            context.RegisterCodeFix(codeAction, diagnostic);
        }
    }

    private static Document Rewrite(Document document, SyntaxNode root, LiteralExpressionSyntax literal, string placeholder, string replacement)
    {
        // Only the placeholder is replaced, so the literal stays verbatim or raw and keeps its escapes.
        var text = literal.Token.Text.Replace(placeholder, replacement);
        var rewritten = SyntaxFactory.ParseExpression(text).WithTriviaFrom(literal);
        return document.WithSyntaxRoot(root.ReplaceNode(literal, rewritten));
    }
}
