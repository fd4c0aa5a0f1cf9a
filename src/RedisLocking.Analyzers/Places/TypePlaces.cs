using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>Classifies a class or struct as a <see cref="Place"/>.</summary>
internal sealed class TypePlaces(AnalyzedProject project)
{
    /// <summary>Classifies the type. Returns null if the project's code doesn't determine its role.</summary>
    public Place? Find(INamedTypeSymbol type, AttributeKind attribute)
    {
        var typeAndDerivedTypes = project.WithDerivedTypes(type).ToList();

        // The compiler copies the attributes of _Imports.razor to each component of its folder.
        if (typeAndDerivedTypes.Exists(Frameworks.IsIncomplete) || type.Name == "_Imports")
            return null;

        var isRequest = typeAndDerivedTypes.Exists(Frameworks.IsRequest);
        if (isRequest && attribute is not AttributeKind.Idempotent)
            return Place.Request;
        if (typeAndDerivedTypes.Exists(Frameworks.IsInteractive))
            return Place.InteractiveComponent;

        var isChildComponent = Frameworks.IsComponent(type) && !project.Exports(type) && !typeAndDerivedTypes.Exists(Frameworks.IsRoutable);
        if (isChildComponent)
            return Place.Component;
        if (typeAndDerivedTypes.Exists(IsEndpoint))
            return Place.Endpoint;

        // A request that also runs through IMessageLocks might not need the registration for endpoints.
        var isFastEndpointRequest = typeAndDerivedTypes.Exists(project.IsRequestOfFastEndpoint);
        if (isFastEndpointRequest && attribute is AttributeKind.Locked)
            return project.Names.ContainsAny("IMessageLocks", "ReadsLockAttributes") ? null : Place.Endpoint;
        if (CopiesAttributesOfUnknownTypes())
            return null;
        if (isRequest)
            return Place.Request;
        if (typeAndDerivedTypes.Exists(Frameworks.IsNotification))
            return Place.Notification;
        if (typeAndDerivedTypes.Exists(Frameworks.IsRequestHandler))
            return Place.Handler;
        if (typeAndDerivedTypes.Exists(MightBeEndpoint))
            return null;
        if (typeAndDerivedTypes.Exists(Frameworks.IsWorker))
            return Place.Service;
        if (typeAndDerivedTypes.Exists(Frameworks.IsMessage))
            return Place.Message;

        // Another project might derive a request or a controller from an exported abstract type.
        if (type.IsAbstract && project.Exports(type))
            return null;
        return isFastEndpointRequest ? Place.FastEndpointRequest : ClassifyByMembers(type);
    }

    private static Place ClassifyByMembers(INamedTypeSymbol type)
    {
        var members = type.WithBaseTypes()
            .Where(declaring => declaring.SpecialType is SpecialType.None)
            .SelectMany(declaring => declaring.GetMembers())
            .ToList();
        var hasMethods = members.Exists(member => member is IMethodSymbol { MethodKind: MethodKind.Ordinary, IsOverride: false });
        if (type.IsRecord || type.IsValueType || !hasMethods)
            return Place.Message;

        var hasProperties = members.Exists(member => member is IPropertySymbol { DeclaredAccessibility: Accessibility.Public, IsStatic: false });
        return hasProperties ? Place.ServiceOrMessage : Place.Service;
    }

    private bool IsEndpoint(INamedTypeSymbol type) =>
        Frameworks.IsController(type)
        || Frameworks.IsPage(type)
        || Frameworks.IsHub(type)
        || Frameworks.IsGrpcService(type)
        || Frameworks.IsFastEndpoint(type)
        || GetCopiedTypes().Any(copied => LockingTypes.AreSame(FindTypeOfOperand(copied), type));

    private bool MightBeEndpoint(INamedTypeSymbol type) =>
        Frameworks.IsNamedController(type)
        || Frameworks.IsServiceContract(type)
        || Frameworks.HasRoute(type)
        || type.GetMembers().OfType<IMethodSymbol>().Any(Frameworks.HasRoute)
        || (project.Exports(type) && type.WithSupertypes().Any(super => super.NameEndsWith("Endpoint", "Endpoints")));

    // The EndpointType property of FastEndpoints is exempt, because it always refers to a FastEndpoints endpoint class.
    private bool CopiesAttributesOfUnknownTypes() =>
        GetCopiedTypes().Any(copied => FindTypeOfOperand(copied) is null && SourceNames.GetUnqualified(copied)?.Identifier.ValueText != "EndpointType")
        || DelegateUses.MapsByReflection(project.Names);

    // WithLockAttributesOf copies the attributes of a type to an endpoint. Returns the expression that specifies the type in each call.
    private IEnumerable<ExpressionSyntax> GetCopiedTypes()
    {
        foreach (var name in project.Names.Find("WithLockAttributesOf"))
        {
            var call = SourceNames.GetQualified(name).Parent as InvocationExpressionSyntax;
            yield return call?.ArgumentList.Arguments.LastOrDefault()?.Expression ?? name;
        }
    }

    private INamedTypeSymbol? FindTypeOfOperand(ExpressionSyntax argument) =>
        argument is TypeOfExpressionSyntax typeOf && project.Names.Bind(typeOf.Type) is [INamedTypeSymbol type] ? type : null;
}
