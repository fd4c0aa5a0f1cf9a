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

    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var root = await context.Document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false);
        var model = await context.Document.GetSemanticModelAsync(context.CancellationToken).ConfigureAwait(false);
        var statement = root?.FindNode(context.Span, getInnermostNodeForTie: true).FirstAncestorOrSelf<StatementSyntax>();
        if (statement is null || model is null || TryCreateDeclaration(statement, model) is not { } fixedStatement)
            return;

        context.RegisterCodeFix(
            CodeAction.Create(Title, _ => Task.FromResult(context.Document.WithSyntaxRoot(root!.ReplaceNode(statement, fixedStatement))), Title),
            context.Diagnostics);
    }

    // A using declaration must be directly in a block, and the lease must already be awaited.
    private static LocalDeclarationStatementSyntax? TryCreateDeclaration(StatementSyntax statement, SemanticModel model)
    {
        if (statement.Parent is not (BlockSyntax or GlobalStatementSyntax))
            return null;
        return statement switch
        {
            LocalDeclarationStatementSyntax { Declaration.Variables: [{ Initializer.Value: AwaitExpressionSyntax }] } declaration => AddAwaitUsing(declaration),
            ExpressionStatementSyntax { Expression: AwaitExpressionSyntax acquire } => DeclareLease(statement, acquire, model),
            ExpressionStatementSyntax
            {
                Expression: AssignmentExpressionSyntax { Left: IdentifierNameSyntax { Identifier.Text: "_" }, Right: AwaitExpressionSyntax acquire },
            } => DeclareLease(statement, acquire, model),
            _ => null,
        };
    }

    private static LocalDeclarationStatementSyntax AddAwaitUsing(LocalDeclarationStatementSyntax declaration) =>
        declaration.WithoutLeadingTrivia()
            .WithAwaitKeyword(CreateKeyword(SyntaxKind.AwaitKeyword).WithLeadingTrivia(declaration.GetLeadingTrivia()))
            .WithUsingKeyword(CreateKeyword(SyntaxKind.UsingKeyword))
            .WithAdditionalAnnotations(Formatter.Annotation);

    private static LocalDeclarationStatementSyntax DeclareLease(StatementSyntax statement, AwaitExpressionSyntax acquire, SemanticModel model)
    {
        var variable = SyntaxFactory.VariableDeclarator(GetUniqueName(model, statement.SpanStart))
            .WithInitializer(SyntaxFactory.EqualsValueClause(acquire.WithoutLeadingTrivia()));
        var type = SyntaxFactory.IdentifierName("var").WithTrailingTrivia(SyntaxFactory.Space);
        var declaration = SyntaxFactory.LocalDeclarationStatement(SyntaxFactory.VariableDeclaration(type, SyntaxFactory.SingletonSeparatedList(variable)));
        return AddAwaitUsing(declaration.WithLeadingTrivia(statement.GetLeadingTrivia())).WithTrailingTrivia(statement.GetTrailingTrivia());
    }

    private static string GetUniqueName(SemanticModel model, int position)
    {
        var usedNames = new HashSet<string>(model.LookupSymbols(position).Select(symbol => symbol.Name), StringComparer.Ordinal);
        var name = "lease";
        for (var suffix = 2; usedNames.Contains(name); suffix++)
            name = $"lease{suffix}";
        return name;
    }

    private static SyntaxToken CreateKeyword(SyntaxKind kind) => SyntaxFactory.Token(kind).WithTrailingTrivia(SyntaxFactory.Space);
}
