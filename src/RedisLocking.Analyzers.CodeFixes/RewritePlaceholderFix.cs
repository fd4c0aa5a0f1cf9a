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
    private const string OptionalValues = "OptionalValues";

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
                _ => Task.FromResult(Rewrite(context.Document, root, literal, properties)),
                equivalenceKey: replacement);
            context.RegisterCodeFix(codeAction, diagnostic);
        }
    }

    private static Document Rewrite(Document document, SyntaxNode root, LiteralExpressionSyntax template, ImmutableDictionary<string, string?> properties)
    {
        // OptionalValues refers to the placeholder by its source and path, so it must change too.
        var optionalValues = FindOptionalValues(template).Where(literal => literal.Token.ValueText == properties[PlaceholderError.NameKey]);
        var rewritten = root.ReplaceNodes(
            optionalValues.Append(template),
            (literal, _) => literal == template
                ? Replace(literal, PlaceholderError.PlaceholderKey, PlaceholderError.ReplacementKey)
                : Replace(literal, PlaceholderError.NameKey, PlaceholderError.ReplacementNameKey));
        return document.WithSyntaxRoot(rewritten);

        // Only a part of the text is replaced, so the literal stays verbatim or raw and keeps its escapes.
        SyntaxNode Replace(LiteralExpressionSyntax literal, string oldKey, string newKey) =>
            SyntaxFactory.ParseExpression(literal.Token.Text.Replace(properties[oldKey]!, properties[newKey])).WithTriviaFrom(literal);
    }

    private static IEnumerable<LiteralExpressionSyntax> FindOptionalValues(LiteralExpressionSyntax template)
    {
        var declaration = template.Ancestors().FirstOrDefault(node => node is AttributeSyntax or BaseObjectCreationExpressionSyntax);
        var setting = declaration?.DescendantNodes().FirstOrDefault(node =>
            node is AttributeArgumentSyntax { NameEquals.Name.Identifier.ValueText: OptionalValues }
                or AssignmentExpressionSyntax { Left: IdentifierNameSyntax { Identifier.ValueText: OptionalValues } });
        return setting?.DescendantNodes().OfType<LiteralExpressionSyntax>() ?? [];
    }
}
