using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Finds endpoints that call another endpoint's handler. Only the attributes of the endpoint that a request is routed to take effect.</summary>
internal sealed class EndpointCalls(AnalyzedProject project, MethodPlaces methods)
{
    // The names of the functions that have an attribute. The three parents of its name are the attribute, its list, and the declaration.
    private readonly Lazy<HashSet<string?>> _attributedFunctionNames = new(() =>
        [.. project.Names.Find(AttributeKinds.Names).Select(name => GetDeclaredName(SourceNames.GetQualified(name).Parent?.Parent?.Parent))]);

    /// <summary>Determines whether any function with this name has one of the attributes.</summary>
    public bool MightBeAttributed(string name) => _attributedFunctionNames.Value.Contains(name);

    /// <summary>Determines whether the call is in an endpoint that shows no sign of having equivalent protection or of opting out.</summary>
    public bool IsUnprotected(SyntaxNode call, IMethodSymbol callee, IMethodSymbol? caller, AttributeKind attribute)
    {
        while (caller is not null && methods.Find(caller, attribute) != Place.Endpoint)
            caller = caller.ContainingSymbol as IMethodSymbol;
        if (caller is null || methods.Find(callee, attribute) != Place.Endpoint)
            return false;

        var require = attribute is AttributeKind.Idempotent ? "RequireIdempotency" : "RequireLock";
        var disable = attribute is AttributeKind.Idempotent ? "DisableIdempotency" : "DisableLocking";
        var owners = WithOverridden(caller).Concat<ISymbol>(project.WithDerivedTypes(caller.ContainingType).SelectMany(TypeNames.WithBaseTypes));
        var hasAttribute = owners.SelectMany(owner => owner.GetAttributes())
            .Any(applied => AttributeKinds.Find(applied.AttributeClass) == attribute || applied.AttributeClass?.Name == $"{disable}Attribute");
        if (hasAttribute)
            return false;

        var body = caller.DeclaringSyntaxReferences.SelectMany(reference => reference.GetSyntax().DescendantTokens());
        var acquiresLock = body.Any(token => token.ValueText is "AcquireAsync" or "TryAcquireAsync" or "RunAsync" or "TryRunAsync" or "GuardAsync");
        if (acquiresLock)
            return false;

        return !project.Names.Find(require, disable, "WithMetadata", "WithLockAttributesOf").Any(convention => MightApply(convention, call));
    }

    // A convention might apply to any endpoint, unless it's chained to a MapPost or similar call for a different handler.
    private static bool MightApply(SimpleNameSyntax convention, SyntaxNode call)
    {
        var chain = SourceNames.GetQualified(convention);
        var names = chain.DescendantTokens().Select(token => token.ValueText).ToList();
        var isChainedToMap = names.Exists(DelegateUses.IsMap);
        if (!isChainedToMap || chain.Contains(call))
            return true;

        var enclosingFunctionNames = call.Ancestors().Select(GetDeclaredName);
        return names.Intersect(enclosingFunctionNames, StringComparer.Ordinal).Any();
    }

    private static IEnumerable<IMethodSymbol> WithOverridden(IMethodSymbol method) =>
        method.OverriddenMethod is { } overridden ? WithOverridden(overridden).Prepend(method) : [method];

    private static string? GetDeclaredName(SyntaxNode? node) => node switch
    {
        MethodDeclarationSyntax method => method.Identifier.ValueText,
        LocalFunctionStatementSyntax function => function.Identifier.ValueText,
        VariableDeclaratorSyntax variable => variable.Identifier.ValueText,
        _ => null,
    };
}
