using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Endpoints;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>
/// Classifies a method, a local function or a lambda by its role, such as an endpoint or a hub method. The role, represented by a
/// <see cref="Place"/>, determines whether an attribute such as <c>[Locked]</c> has an effect there.
/// </summary>
internal sealed class MethodPlaces(AnalyzedProject project, EndpointTypes? endpoints)
{
    private readonly DelegateUses _delegates = new(project);

    /// <summary>
    /// Classifies the method. Returns null if the project's code doesn't determine its role, or for <c>[Locked]</c> on a Razor Page handler.
    /// </summary>
    public Place? Find(IMethodSymbol method, AttributeKind attribute)
    {
        if (method.MethodKind is MethodKind.AnonymousFunction or MethodKind.LocalFunction)
            return ApplyDelegateUse(method, Place.Function);

        var typeAndDerivedTypes = project.WithDerivedTypes(method.ContainingType).ToList();
        if (typeAndDerivedTypes.Exists(Frameworks.HasUnresolvedSupertype))
            return null;

        var isPageHandler = endpoints?.IsPageModel(method.ContainingType) is true && EndpointTypes.IsPageHandler(method);
        if (attribute is AttributeKind.Locked && isPageHandler)
            return null; // RL0007 reports it.

        // Blazor converts each event handler to a delegate, so check for components before checking for delegates.
        if (!method.IsStatic && typeAndDerivedTypes.Exists(Frameworks.IsComponent))
            return Place.ComponentMethod;
        if (CanBeAction(method) && typeAndDerivedTypes.Exists(type => Frameworks.IsController(type) || Frameworks.IsGrpcService(type)))
            return Place.Endpoint;

        var mightBeAction = CanBeAction(method) && typeAndDerivedTypes.Exists(Frameworks.IsNamedController);
        var mightBeEndpoint = mightBeAction || typeAndDerivedTypes.Exists(Frameworks.IsServiceContract);
        if (mightBeEndpoint)
            return null;

        var place = FindFrameworkPlace(typeAndDerivedTypes);
        if (place is null && !MightBeMappedElsewhere(method))
            place = Place.Method;
        return ApplyDelegateUse(method, place);
    }

    private static Place? FindFrameworkPlace(List<INamedTypeSymbol> typeAndDerivedTypes)
    {
        if (typeAndDerivedTypes.Exists(Frameworks.IsController))
            return Place.NonAction;
        if (typeAndDerivedTypes.Exists(Frameworks.IsPage))
            return Place.PageMethod;
        if (typeAndDerivedTypes.Exists(Frameworks.IsHub))
            return Place.HubMethod;
        if (typeAndDerivedTypes.Exists(Frameworks.IsFastEndpoint))
            return Place.FastEndpointMethod;
        return typeAndDerivedTypes.Exists(Frameworks.IsRequestHandler) ? Place.Handler : null;
    }

    private static bool CanBeAction(IMethodSymbol method) =>
        method is { MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Public, IsStatic: false, IsGenericMethod: false }
        && !IsNonAction(method);

    private static bool IsNonAction(IMethodSymbol? method) =>
        method is not null && (method.HasAttribute("Microsoft.AspNetCore.Mvc.NonActionAttribute") || IsNonAction(method.OverriddenMethod));

    private static bool SignatureUsesAspNetCore(IMethodSymbol method) =>
        method.Parameters.Any(UsesAspNetCore) || IsAspNetCoreType(method.ReturnType);

    private static bool UsesAspNetCore(IParameterSymbol parameter) =>
        parameter.GetAttributes().Any(attribute => IsAspNetCoreType(attribute.AttributeClass)) || IsAspNetCoreType(parameter.Type);

    // The display string includes type arguments, so Task<IResult> also matches.
    private static bool IsAspNetCoreType(ITypeSymbol? type) => type?.ToDisplayString().Contains("Microsoft.AspNetCore.") is true;

    // A function that is passed to MapPost or a similar method is an endpoint. If it's passed to other code, its role is unknown. Otherwise,
    // the specified place is returned unchanged.
    private Place? ApplyDelegateUse(IMethodSymbol method, Place? place) => _delegates.Find(method) switch
    {
        DelegateUse.Mapped => Place.Endpoint,
        DelegateUse.Passed => null,
        _ => place,
    };

    // Determines whether reflection, another framework or another project might map the method to an endpoint. Another project could map any public method
    // of a library, but most misplaced attributes are on ordinary service methods. Therefore, an exported method qualifies only if it or its class
    // resembles an endpoint, or if its class might be the base class of one.
    private bool MightBeMappedElsewhere(IMethodSymbol method)
    {
        var type = method.ContainingType;
        if (Frameworks.HasRoute(method) || Frameworks.HasRoute(type) || DelegateUses.MapsByReflection(project.Names))
            return true;
        if (!project.Exports(method))
            return false;

        var looksLikeHandler = method.IsStatic || SignatureUsesAspNetCore(method) || type.NameEndsWith("Endpoint", "Endpoints");
        var mightBeEndpointBaseClass = type is { TypeKind: TypeKind.Class, IsAbstract: true } && !Frameworks.IsWorker(type);
        return looksLikeHandler || mightBeEndpointBaseClass;
    }
}
