using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>
/// Finds endpoints that call another endpoint's handler directly. Such a call bypasses the attributes of that handler, because only the attributes
/// of the endpoint to which the request is routed take effect.
/// </summary>
internal sealed class EndpointCalls(AnalyzedProject project, MethodPlaces methods)
{
    private readonly Lazy<HashSet<string?>> _attributedFunctionNames = new(() =>
        [with(StringComparer.Ordinal), .. project.Names.Find(AttributeKinds.Names).Select(GetAttributedFunctionName)]);

    /// <summary>Determines whether any function with this name has <c>[Locked]</c>, <c>[Idempotent]</c> or <c>[Fenced]</c>.</summary>
    public bool MightHaveLockAttribute(string name) => _attributedFunctionNames.Value.Contains(name);

    /// <summary>
    /// Determines whether an endpoint calls another endpoint's handler without equivalent protection. Returns false if the calling endpoint has the
    /// same attribute, opts out of it, or might acquire a lock itself or through an endpoint convention.
    /// </summary>
    public bool IsUnprotected(SyntaxNode call, IMethodSymbol callee, IMethodSymbol? caller, AttributeKind attribute)
    {
        // If the call is in a lambda or a local function, the endpoint can be an enclosing function.
        while (caller is not null && methods.Find(caller, attribute) != Place.Endpoint)
            caller = caller.ContainingSymbol as IMethodSymbol;
        if (caller is null || methods.Find(callee, attribute) != Place.Endpoint)
            return false;

        var requireName = attribute is AttributeKind.Idempotent ? "RequireIdempotency" : "RequireLock";
        var disableName = attribute is AttributeKind.Idempotent ? "DisableIdempotency" : "DisableLocking";
        if (HasAttributeOrOptsOut(caller, attribute, $"{disableName}Attribute") || MightAcquireLock(caller))
            return false;

        var conventions = project.Names.Find(requireName, disableName, "WithMetadata", "WithLockAttributesOf");
        return !conventions.Any(convention => MightApply(convention, call));
    }

    private bool HasAttributeOrOptsOut(IMethodSymbol endpoint, AttributeKind attribute, string optOutAttributeName)
    {
        var relatedTypes = project.WithDerivedTypes(endpoint.ContainingType).SelectMany(TypeNames.WithBaseTypes);
        return WithOverridden(endpoint)
            .Concat<ISymbol>(relatedTypes)
            .SelectMany(owner => owner.GetAttributes())
            .Any(applied => AttributeKinds.Find(applied.AttributeClass) == attribute || applied.AttributeClass?.Name == optOutAttributeName);
    }

    private static bool MightAcquireLock(IMethodSymbol endpoint) =>
        endpoint.DeclaringSyntaxReferences
            .SelectMany(reference => reference.GetSyntax().DescendantTokens())
            .Any(token => token.ValueText is "AcquireAsync" or "TryAcquireAsync" or "RunAsync" or "TryRunAsync" or "GuardAsync");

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

    private static string? GetAttributedFunctionName(SimpleNameSyntax attributeName)
    {
        var attribute = SourceNames.GetQualified(attributeName).Parent;
        var attributeList = attribute?.Parent;
        return GetDeclaredName(attributeList?.Parent);
    }

    private static string? GetDeclaredName(SyntaxNode? node) => node switch
    {
        MethodDeclarationSyntax method => method.Identifier.ValueText,
        LocalFunctionStatementSyntax function => function.Identifier.ValueText,
        VariableDeclaratorSyntax variable => variable.Identifier.ValueText,
        _ => null,
    };
}
