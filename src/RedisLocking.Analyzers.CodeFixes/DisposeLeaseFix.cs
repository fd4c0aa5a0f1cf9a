using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Formatting;

namespace RedisLocking.Analyzers.CodeFixes;

/// <summary>Fixes RL0003 by declaring the lease with <c>await using</c>, if it's discarded or only stored in a local variable.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
internal sealed class DisposeLeaseFix : CodeFixProvider
{
    private const string Title = "Release the lease at the end of the block (await using)";

    public override ImmutableArray<string> FixableDiagnosticIds { get; } = [Rules.UnreleasedLease.Id];

    // The batch fixer applies each fix independently, so it would declare the same variable twice in one block.
    public override FixAllProvider GetFixAllProvider() =>
        FixAllProvider.Create((context, document, diagnostics) => TryFixAsync(document, diagnostics, context.CancellationToken));

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var fixedDocument = await TryFixAsync(context.Document, context.Diagnostics, context.CancellationToken).ConfigureAwait(false);
        if (fixedDocument is not null)
            context.RegisterCodeFix(CodeAction.Create(Title, _ => Task.FromResult(fixedDocument), Title), context.Diagnostics);
    }

    /// <summary>Returns the changed document, or null if none of the diagnostics can be fixed.</summary>
    private static async Task<Document?> TryFixAsync(Document document, ImmutableArray<Diagnostic> diagnostics, CancellationToken cancellationToken)
    {
        var root = await document.GetSyntaxRootAsync(cancellationToken).ConfigureAwait(false);
        var model = await document.GetSemanticModelAsync(cancellationToken).ConfigureAwait(false);
        if (root is null || model is null)
            return null;

        var names = new LeaseNames(model);
        var replacements = new Dictionary<StatementSyntax, StatementSyntax>();
        foreach (var span in diagnostics.Select(diagnostic => diagnostic.Location.SourceSpan).OrderBy(span => span.Start))
        {
            var statement = root.FindNode(span, getInnermostNodeForTie: true).FirstAncestorOrSelf<StatementSyntax>();
            if (statement is not null && TryCreateDeclaration(statement, names) is { } declaration)
                replacements[statement] = declaration;
        }

        if (replacements.Count == 0)
            return null;

        return document.WithSyntaxRoot(root.ReplaceNodes(replacements.Keys, (original, _) => replacements[original]));
    }

    // A using declaration must be directly in a block, and the lease must already be awaited.
    private static LocalDeclarationStatementSyntax? TryCreateDeclaration(StatementSyntax statement, LeaseNames names)
    {
        if (statement.Parent is not (BlockSyntax or GlobalStatementSyntax))
            return null;
        return statement switch
        {
            LocalDeclarationStatementSyntax { Declaration.Variables: [{ Initializer.Value: AwaitExpressionSyntax }] } declaration => AddAwaitUsing(declaration),
            ExpressionStatementSyntax { Expression: AwaitExpressionSyntax acquire } => DeclareLease(statement, acquire, names),
            ExpressionStatementSyntax
            {
                Expression: AssignmentExpressionSyntax { Left: IdentifierNameSyntax { Identifier.Text: "_" }, Right: AwaitExpressionSyntax acquire },
            } => DeclareLease(statement, acquire, names),
            _ => null,
        };
    }

    private static LocalDeclarationStatementSyntax AddAwaitUsing(LocalDeclarationStatementSyntax declaration) =>
        declaration.WithoutLeadingTrivia()
            .WithAwaitKeyword(CreateKeyword(SyntaxKind.AwaitKeyword).WithLeadingTrivia(declaration.GetLeadingTrivia()))
            .WithUsingKeyword(CreateKeyword(SyntaxKind.UsingKeyword))
            .WithAdditionalAnnotations(Formatter.Annotation);

    private static LocalDeclarationStatementSyntax DeclareLease(StatementSyntax statement, AwaitExpressionSyntax acquire, LeaseNames names)
    {
        var variable = SyntaxFactory.VariableDeclarator(names.Reserve(statement))
            .WithInitializer(SyntaxFactory.EqualsValueClause(acquire.WithoutLeadingTrivia()));
        var type = SyntaxFactory.IdentifierName("var").WithTrailingTrivia(SyntaxFactory.Space);
        var declaration = SyntaxFactory.LocalDeclarationStatement(SyntaxFactory.VariableDeclaration(type, SyntaxFactory.SingletonSeparatedList(variable)));
        return AddAwaitUsing(declaration.WithLeadingTrivia(statement.GetLeadingTrivia())).WithTrailingTrivia(statement.GetTrailingTrivia());
    }

    private static SyntaxToken CreateKeyword(SyntaxKind kind) => SyntaxFactory.Token(kind).WithTrailingTrivia(SyntaxFactory.Space);
}
