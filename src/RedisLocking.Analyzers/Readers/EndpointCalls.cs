using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Finds an endpoint that calls the handler of another. Only the attributes of the endpoint that a request reaches are read.</summary>
internal sealed class EndpointCalls(AnalyzedProject project, MethodPlaces methods)
{
    private readonly Lazy<HashSet<string?>> _attributed = new(() =>
        [.. project.Names.Find(AttributeKinds.Names).Select(name => DeclaredName(SourceNames.Qualified(name).Parent?.Parent?.Parent))]);

    /// <summary>Whether a function of this name has one of the attributes.</summary>
    public bool MayBeAttributed(string name) => _attributed.Value.Contains(name);

    /// <summary>Whether the call is in an endpoint, and nothing suggests that this endpoint has the attribute's effect or does not want it.</summary>
    public bool IsUnprotected(SyntaxNode call, IMethodSymbol callee, IMethodSymbol? caller, AttributeKind attribute)
    {
        while (caller is not null && methods.Find(caller, attribute) != Place.Endpoint)
            caller = caller.ContainingSymbol as IMethodSymbol;
        if (caller is null || methods.Find(callee, attribute) != Place.Endpoint)
            return false;

        var (require, disable) = attribute is AttributeKind.Idempotent ? ("RequireIdempotency", "DisableIdempotency") : ("RequireLock", "DisableLocking");
        var owners = WithOverridden(caller).Concat<ISymbol>(project.WithDerivedTypes(caller.ContainingType).SelectMany(TypeNames.WithBaseTypes));
        var body = caller.DeclaringSyntaxReferences.SelectMany(reference => reference.GetSyntax().DescendantTokens());
        return !owners.SelectMany(owner => owner.GetAttributes())
                .Any(own => AttributeKinds.Of(own.AttributeClass) == attribute || own.AttributeClass?.Name == $"{disable}Attribute")
            && !body.Any(token => token.ValueText is "AcquireAsync" or "TryAcquireAsync" or "RunAsync" or "TryRunAsync" or "GuardAsync")
            && !project.Names.Find(require, disable, "WithMetadata", "WithLockAttributesOf").Any(convention => MayReach(convention, call));
    }

    // A convention reaches any endpoint, unless it follows the MapPost or similar call of another handler.
    private static bool MayReach(SimpleNameSyntax convention, SyntaxNode call)
    {
        var chain = SourceNames.Qualified(convention);
        var names = chain.DescendantTokens().Select(token => token.ValueText).ToList();
        return !names.Exists(DelegateUses.IsMap) || chain.Contains(call)
            || names.Intersect(call.Ancestors().Select(DeclaredName), StringComparer.Ordinal).Any();
    }

    private static IEnumerable<IMethodSymbol> WithOverridden(IMethodSymbol method) =>
        method.OverriddenMethod is { } overridden ? WithOverridden(overridden).Prepend(method) : [method];

    private static string? DeclaredName(SyntaxNode? node) => node switch
    {
        MethodDeclarationSyntax method => method.Identifier.ValueText,
        LocalFunctionStatementSyntax function => function.Identifier.ValueText,
        VariableDeclaratorSyntax variable => variable.Identifier.ValueText,
        _ => null,
    };
}
