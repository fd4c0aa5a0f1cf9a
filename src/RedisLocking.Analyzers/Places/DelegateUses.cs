using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>
/// Determines whether a function is converted to a delegate. Such a function might be an endpoint, because minimal APIs read the attributes of
/// a delegate's method.
/// </summary>
internal sealed class DelegateUses(AnalyzedProject project)
{
    /// <summary>Determines whether the project might use reflection to create endpoints from methods, or to copy their attributes to endpoints.</summary>
    public static bool MapsByReflection(SourceNames names) =>
        names.ContainsAny("CreateDelegate", "RequestDelegateFactory")
        || (names.ContainsAny("GetCustomAttributes") && names.ContainsAny("WithMetadata", "Metadata"));

    public static bool IsMap(string? method) =>
        method is "Map" or "MapGet" or "MapPost" or "MapPut" or "MapDelete" or "MapPatch" or "MapMethods" or "MapFallback";

    public DelegateUse Find(IMethodSymbol function)
    {
        if (function.MethodKind is not MethodKind.AnonymousFunction)
        {
            var name = function.ExplicitInterfaceImplementations.FirstOrDefault()?.Name ?? function.Name;
            return ClassifyReferences(name, referenced => MightReferTo(referenced, function));
        }

        var lambda = function.DeclaringSyntaxReferences[0].GetSyntax();
        if (lambda.Parent?.Parent is not VariableDeclaratorSyntax { Parent.Parent: LocalDeclarationStatementSyntax } variable)
            return Classify(lambda);

        // The lambda initializes a local variable, so the uses of that variable apply.
        return ClassifyReferences(variable.Identifier.ValueText, referenced => referenced.Locations.Contains(variable.Identifier.GetLocation()));
    }

    private bool MightReferTo(ISymbol referenced, IMethodSymbol function)
    {
        if (referenced is not IMethodSymbol method)
            return false;
        if (method.Locations.Any(function.Locations.Contains) || LockingTypes.AreSame(method, function.PartialDefinitionPart))
            return true;

        // A delegate of a virtual method has the attributes of the override that runs, so a reference to a base method might refer to the function.
        var isPolymorphic = method.IsAbstract || method.IsVirtual || method.IsOverride;
        if (!isPolymorphic)
            return false;

        return project.WithDerivedTypes(function.ContainingType)
            .SelectMany(TypeNames.WithSupertypes)
            .Any(type => LockingTypes.AreSame(type, method.ContainingType));
    }

    private static string? GetMethodName(InvocationExpressionSyntax call) => SourceNames.GetUnqualified(call.Expression)?.Identifier.ValueText;

    private static bool IsCallOrNameOf(ExpressionSyntax use) => use.Parent switch
    {
        InvocationExpressionSyntax or MemberAccessExpressionSyntax { Name.Identifier.ValueText: "Invoke", Parent: InvocationExpressionSyntax } => true,
        ArgumentSyntax { Parent.Parent: InvocationExpressionSyntax call } => GetMethodName(call) is "nameof",
        _ => false,
    };

    private static DelegateUse Classify(SyntaxNode value) =>
        value.Parent is ArgumentSyntax { Parent.Parent: InvocationExpressionSyntax call } && IsMap(GetMethodName(call))
            ? DelegateUse.Mapped
            : DelegateUse.Passed;

    // Returns the strongest use among all references: Mapped takes precedence over Passed, and Passed over None.
    private DelegateUse ClassifyReferences(string name, Func<ISymbol, bool> isTarget) =>
        project.Names.Find(name)
            .Select(SourceNames.GetQualified)
            .Where(use => !IsCallOrNameOf(use) && project.Names.Bind(use).Any(isTarget))
            .Select(Classify)
            .DefaultIfEmpty(DelegateUse.None)
            .Max();
}
