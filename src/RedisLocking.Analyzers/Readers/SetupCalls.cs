using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Determines how a project calls <c>AddRedisLocks</c>. The order of two calls is known only if they're in the same method.</summary>
internal sealed class SetupCalls(AnalyzedProject project)
{
    /// <summary>Gets a value indicating whether the project adds the locking behavior to MediatR explicitly.</summary>
    public bool HasLockingBehavior => project.Names.Find("AddLocking", "AddMediatRLocking").Any(call => IsDeclaredIn(call, "MediatRLockingExtensions"));

    private IEnumerable<SimpleNameSyntax> Calls => project.Names.Find("AddRedisLocks");

    /// <summary>Determines whether the node runs while the registration of the open generic behavior might still be deferred.</summary>
    public bool MightBeDeferredAt(SyntaxNode node)
    {
        if (GetCallsInSameMethod(node) is { Count: > 0 } calls)
            return calls.Exists(call => MightPrecede(call, node) && IsDeferred(call));
        if (CreatesServiceCollection(node))
            return false;
        if (Calls.Any())
            return Calls.Any(IsDeferred);

        // In a layered solution, another project makes the call.
        var isPartOfSolution = !project.IsExecutable || project.Libraries.Count > 0;
        return isPartOfSolution && !project.HasTests && !project.Names.ContainsAny("AddRedisLocking", "AddMediatRLocking");
    }

    /// <summary>Determines whether the node follows a call that has no host builder, and therefore registers the behavior immediately.</summary>
    public bool FollowsImmediateCall(SyntaxNode node) => GetCallsInSameMethod(node).Exists(call => MightPrecede(call, node) && LacksHostBuilder(call));

    // Top-level statements form one method. A lambda or a local function belongs to the method that contains it.
    private static SyntaxNode GetMethod(SyntaxNode node) =>
        node.Ancestors().First(ancestor => ancestor is CompilationUnitSyntax or (MemberDeclarationSyntax and not GlobalStatementSyntax));

    // A local function can be called from any position.
    private static bool MightPrecede(SyntaxNode call, SyntaxNode node) =>
        call.SpanStart < node.SpanStart || call.FirstAncestorOrSelf<LocalFunctionStatementSyntax>() != node.FirstAncestorOrSelf<LocalFunctionStatementSyntax>();

    private static bool IsConfigureServices(SyntaxNode node) => node switch
    {
        MethodDeclarationSyntax method => method.Identifier.ValueText == "ConfigureServices",
        ArgumentListSyntax { Parent: InvocationExpressionSyntax invocation } =>
            SourceNames.GetUnqualified(invocation.Expression)?.Identifier.ValueText == "ConfigureServices",
        _ => false,
    };

    private List<SimpleNameSyntax> GetCallsInSameMethod(SyntaxNode node) => [.. Calls.Where(call => GetMethod(call) == GetMethod(node))];

    private bool IsDeferred(SimpleNameSyntax call)
    {
        var followsOpenBehavior = project.Names.Find("AddOpenBehavior").Any(added => GetMethod(added) == GetMethod(call) && added.SpanStart < call.SpanStart);
        return !followsOpenBehavior && !LacksHostBuilder(call);
    }

    private bool LacksHostBuilder(SimpleNameSyntax call)
    {
        var usesBuilder = call.Parent is MemberAccessExpressionSyntax { Expression: MemberAccessExpressionSyntax { Name.Identifier.ValueText: "Services" } };
        if (usesBuilder || !IsDeclaredIn(call, "RedisLocksServiceCollectionExtensions"))
            return false;

        return call.Ancestors().Any(IsConfigureServices) || CreatesServiceCollection(call);
    }

    private bool CreatesServiceCollection(SyntaxNode node) => project.Names.Find("ServiceCollection").Any(name => GetMethod(name) == GetMethod(node));

    private bool IsDeclaredIn(SimpleNameSyntax call, string type) => project.Names.Bind(call).Any(method => method.ContainingType?.Name == type);
}
