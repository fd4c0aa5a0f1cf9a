using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Endpoints;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>Decides which kind of place a method, a local function or a lambda is.</summary>
internal sealed class MethodPlaces(AnalyzedProject project, EndpointTypes? endpoints)
{
    private readonly DelegateUses _delegates = new(project);

    /// <summary>Returns null if the project does not show it, or if RL0007 reports the attribute.</summary>
    public Place? Find(IMethodSymbol method, AttributeKind attribute)
    {
        if (method.MethodKind is MethodKind.AnonymousFunction or MethodKind.LocalFunction)
            return UnlessDelegate(method, Place.Function);

        var family = project.WithDerivedTypes(method.ContainingType).ToList();
        if (family.Exists(Frameworks.IsIncomplete)
            || (attribute is AttributeKind.Locked && endpoints?.IsPageModel(method.ContainingType) is true && EndpointTypes.IsPageHandler(method)))
        {
            return null;
        }

        // Blazor makes a delegate of each event handler.
        if (!method.IsStatic && family.Exists(Frameworks.IsComponent))
            return Place.ComponentMethod;
        if (CanBeAction(method) && family.Exists(type => Frameworks.IsController(type) || Frameworks.IsGrpcService(type)))
            return Place.Endpoint;
        if ((CanBeAction(method) && family.Exists(Frameworks.IsNamedController)) || family.Exists(Frameworks.IsServiceContract))
            return null;

        return UnlessDelegate(method, InFramework(family) ?? (MayBeMappedElsewhere(method) ? null : Place.Method));
    }

    private static Place? InFramework(List<INamedTypeSymbol> family) =>
        family.Exists(Frameworks.IsController) ? Place.NonAction
        : family.Exists(Frameworks.IsPage) ? Place.PageMethod
        : family.Exists(Frameworks.IsHub) ? Place.HubMethod
        : family.Exists(Frameworks.IsFastEndpoint) ? Place.FastEndpointMethod
        : family.Exists(Frameworks.IsRequestHandler) ? Place.Handler
        : null;

    private static bool CanBeAction(IMethodSymbol method) =>
        method is { MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Public, IsStatic: false, IsGenericMethod: false } && !IsNonAction(method);

    private static bool IsNonAction(IMethodSymbol? method) =>
        method is not null && (method.HasAttribute("Microsoft.AspNetCore.Mvc.NonActionAttribute") || IsNonAction(method.OverriddenMethod));

    private static bool UsesAspNetCore(IMethodSymbol method) =>
        method.Parameters.SelectMany(parameter => parameter.GetAttributes().Select(ITypeSymbol? (attribute) => attribute.AttributeClass).Append(parameter.Type))
            .Append(method.ReturnType)
            .Any(type => type?.ToDisplayString().Contains("Microsoft.AspNetCore.") is true);

    private Place? UnlessDelegate(IMethodSymbol method, Place? place) => _delegates.Find(method) switch
    {
        DelegateUse.Mapped => Place.Endpoint,
        DelegateUse.Passed => null,
        _ => place,
    };

    // The public methods of a library's services are reported, because that is where most of these mistakes are.
    private bool MayBeMappedElsewhere(IMethodSymbol method)
    {
        var type = method.ContainingType;
        return Frameworks.HasRoute(method) || Frameworks.HasRoute(type) || DelegateUses.MapsByReflection(project.Names)
            || (project.Exports(method)
                && (method.IsStatic || UsesAspNetCore(method) || type.NameEndsWith("Endpoint", "Endpoints")
                    || (type is { TypeKind: TypeKind.Class, IsAbstract: true } && !Frameworks.IsWorker(type))));
    }
}
