using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Formatting;
using Microsoft.CodeAnalysis.Simplification;
using RedisLocking.Analyzers.Endpoints;

namespace RedisLocking.Analyzers.CodeFixes;

/// <summary>
/// Fixes RL0006 by adding <c>[DisableLocking]</c> to a GET action whose controller is locked. The fix isn't offered if the action itself has
/// <c>[Locked]</c>, because that is intentional.
/// </summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
internal sealed class UnlockGetFix : CodeFixProvider
{
    private const string Title = "Disable locking for this action ([DisableLocking])";

    public override ImmutableArray<string> FixableDiagnosticIds { get; } = [Rules.LockedGet.Id];

    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var root = await context.Document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false);
        var isLockOnController = context.Diagnostics[0].Properties.ContainsKey(ActionAnalyzer.ControllerLockKey);
        if (!isLockOnController)
            return;
        if (root?.FindNode(context.Span).FirstAncestorOrSelf<MethodDeclarationSyntax>() is not { } action)
            return;

        var codeAction = CodeAction.Create(Title, _ => Task.FromResult(AddDisableLocking(context.Document, root, action)), equivalenceKey: Title);
        context.RegisterCodeFix(codeAction, context.Diagnostics);
    }

    private static Document AddDisableLocking(Document document, SyntaxNode root, MethodDeclarationSyntax action)
    {
        var name = SyntaxFactory.ParseName("RedisLocking.DisableLocking").WithAdditionalAnnotations(Simplifier.Annotation);
        var attribute = SyntaxFactory.AttributeList(SyntaxFactory.SingletonSeparatedList(SyntaxFactory.Attribute(name)))
            .WithTrailingTrivia(SyntaxFactory.ElasticLineFeed)
            .WithAdditionalAnnotations(Formatter.Annotation);
        var fixedAction = action.AddAttributeLists(attribute);
        return document.WithSyntaxRoot(root.ReplaceNode(action, fixedAction));
    }
}
