using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Simplification;

namespace RedisLocking.Analyzers.CodeFixes;

/// <summary>Fixes RL0004 by calling <c>AcquireAsync</c>, which throws instead of returning null.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
internal sealed class AcquireOrThrowFix : CodeFixProvider
{
    private const string Title = "Call AcquireAsync, which throws if another caller holds the lock";

    public override ImmutableArray<string> FixableDiagnosticIds { get; } = [Rules.UncheckedLease.Id];

    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var root = await context.Document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false);
        var model = await context.Document.GetSemanticModelAsync(context.CancellationToken).ConfigureAwait(false);
        var node = root?.FindNode(context.Span, getInnermostNodeForTie: true);
        if (root is null || node is not InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax member } call)
            return;
        if (model?.GetOperation(call, context.CancellationToken) is not IInvocationOperation operation)
            return;

        var hasWaitParameter = operation.TargetMethod.Parameters.Any(parameter => parameter.Name == "wait");
        var acquire = call
            .WithExpression(member.WithName(SyntaxFactory.IdentifierName("AcquireAsync").WithTriviaFrom(member.Name)))
            .WithArgumentList(hasWaitParameter ? call.ArgumentList : PrependZeroWait(call.ArgumentList));
        var codeAction = CodeAction.Create(Title, _ => Task.FromResult(context.Document.WithSyntaxRoot(root.ReplaceNode(call, acquire))), Title);
        context.RegisterCodeFix(codeAction, context.Diagnostics);
    }

    private static ArgumentListSyntax PrependZeroWait(ArgumentListSyntax arguments)
    {
        var zero = SyntaxFactory.ParseExpression("System.TimeSpan.Zero").WithAdditionalAnnotations(Simplifier.Annotation);
        var newArguments = arguments.Arguments.Insert(0, SyntaxFactory.Argument(zero));
        var comma = SyntaxFactory.Token(SyntaxKind.CommaToken).WithTrailingTrivia(SyntaxFactory.Space);
        var separators = Enumerable.Repeat(comma, arguments.Arguments.Count);
        return arguments.WithArguments(SyntaxFactory.SeparatedList(newArguments, separators));
    }
}
