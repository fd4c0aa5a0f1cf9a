using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using Microsoft.CodeAnalysis.Simplification;
using RedisLocking.Analyzers.Migrations;

namespace RedisLocking.Analyzers.CodeFixes;

/// <summary>Fixes RL0008 by replacing a DistributedLock or RedLock.net call with a RedisLocking call, and updating the uses of its handle.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
internal sealed class ReplaceOldCallFix : CodeFixProvider
{
    private const string Title = "Call RedisLocking directly";

    public override ImmutableArray<string> FixableDiagnosticIds { get; } = [Rules.OldCall.Id];

    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var root = await context.Document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false);
        var model = await context.Document.GetSemanticModelAsync(context.CancellationToken).ConfigureAwait(false);
        if (root?.FindNode(context.Span, getInnermostNodeForTie: true) is not InvocationExpressionSyntax call)
            return;
        if (model?.GetOperation(call, context.CancellationToken) is not IInvocationOperation acquire)
            return;
        if (OldCall.From(acquire) is not { } oldCall || OldHandle.FindUsesToRewrite(acquire) is not { } uses)
            return;
        if (context.Diagnostics[0].Properties[OldCallAnalyzer.ProviderNameKey] is not { } providerName)
            return;

        var changes = uses.Select(RewriteUse).ToDictionary(change => change.Old, change => change.New);
        changes.Add(call, CreateAcquireCall(oldCall, providerName).WithTriviaFrom(call));
        var codeAction = CodeAction.Create(Title, _ => Task.FromResult(ApplyChanges(context.Document, root, changes)), equivalenceKey: Title);
        context.RegisterCodeFix(codeAction, context.Diagnostics);
    }

    private static Document ApplyChanges(Document document, SyntaxNode root, Dictionary<SyntaxNode, SyntaxNode> changes) =>
        document.WithSyntaxRoot(root.ReplaceNodes(changes.Keys, (node, _) => changes[node]));

    // Creates an expression such as locks.Mutex(name, new LeaseOptions { Ttl = expiry }).
    private static ExpressionSyntax CreateLockExpression(OldCall oldCall, string providerName)
    {
        var arguments = new[] { oldCall.Name, oldCall.Permits }
            .OfType<ExpressionSyntax>()
            .Select(argument => argument.WithoutTrivia().ToString())
            .ToList();
        if (oldCall.Expiry is { } expiry)
            arguments.Add($"new LeaseOptions {{ Ttl = {expiry.WithoutTrivia()} }}");
        return SyntaxFactory.ParseExpression($"{providerName}.{oldCall.ProviderMethodName}({string.Join(", ", arguments)})");
    }

    private static InvocationExpressionSyntax CreateAcquireCall(OldCall oldCall, string providerName)
    {
        var lockExpression = CreateLockExpression(oldCall, providerName);

        // Without a timeout, DistributedLock's AcquireAsync waits indefinitely.
        var wait = oldCall.Wait?.WithoutTrivia();
        if (wait is null && oldCall.ThrowsOnConflict)
            wait = SyntaxFactory.ParseExpression("System.Threading.Timeout.InfiniteTimeSpan").WithAdditionalAnnotations(Simplifier.Annotation);

        var method = SyntaxFactory.IdentifierName(oldCall.ThrowsOnConflict ? "AcquireAsync" : "TryAcquireAsync");
        var waitArguments = new[] { wait, oldCall.CancellationToken?.WithoutTrivia() }
            .OfType<ExpressionSyntax>()
            .Select(SyntaxFactory.Argument)
            .ToList();
        var comma = SyntaxFactory.Token(SyntaxKind.CommaToken).WithTrailingTrivia(SyntaxFactory.Space);
        var separators = Enumerable.Repeat(comma, Math.Max(0, waitArguments.Count - 1));
        return SyntaxFactory.InvocationExpression(
            SyntaxFactory.MemberAccessExpression(SyntaxKind.SimpleMemberAccessExpression, lockExpression, method),
            SyntaxFactory.ArgumentList(SyntaxFactory.SeparatedList(waitArguments, separators)));
    }

    private static (SyntaxNode Old, SyntaxNode New) RewriteUse(MemberAccessExpressionSyntax use)
    {
        if (use.Name.Identifier.Text == "HandleLostToken")
            return (use, use.WithName(SyntaxFactory.IdentifierName("Lost").WithTriviaFrom(use.Name)));

        // IsAcquired becomes a null check.
        var isNegated = use.Parent is PrefixUnaryExpressionSyntax { RawKind: (int)SyntaxKind.LogicalNotExpression };
        var replaced = isNegated ? (ExpressionSyntax)use.Parent! : use;
        var pattern = isNegated ? "null" : "not null";
        var nullCheck = SyntaxFactory.ParseExpression($"{use.Expression.WithoutTrivia()} is {pattern}");
        if (NeedsParentheses(replaced.Parent))
            nullCheck = SyntaxFactory.ParenthesizedExpression(nullCheck);
        return (replaced, nullCheck.WithTriviaFrom(replaced));
    }

    private static bool NeedsParentheses(SyntaxNode? parent) => parent switch
    {
        IfStatementSyntax or ParenthesizedExpressionSyntax or ArgumentSyntax or EqualsValueClauseSyntax or ReturnStatementSyntax => false,
        BinaryExpressionSyntax binary => binary.Kind() is not (SyntaxKind.LogicalAndExpression or SyntaxKind.LogicalOrExpression),
        _ => true,
    };
}
