using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>
/// Classifies a class or struct by its role, such as an endpoint, a request or a service. The role, represented by a <see cref="Place"/>,
/// determines whether an attribute such as <c>[Locked]</c> has an effect there.
/// </summary>
internal sealed class TypePlaces(AnalyzedProject project)
{
    /// <summary>Classifies the type. Returns null if the project's code doesn't determine its role.</summary>
    public Place? Find(INamedTypeSymbol type, AttributeKind attribute)
    {
        var typeAndDerivedTypes = project.WithDerivedTypes(type).ToList();

        // The compiler copies the attributes of _Imports.razor to each component of its folder, so that class doesn't determine their role.
        if (typeAndDerivedTypes.Exists(Frameworks.HasUnresolvedSupertype) || type.Name == "_Imports")
            return null;

        // [Idempotent] has an effect only on endpoints, so for that attribute, the endpoint checks below take precedence.
        var isRequest = typeAndDerivedTypes.Exists(Frameworks.IsRequest);
        if (isRequest && attribute is not AttributeKind.Idempotent)
            return Place.Request;

        // A union acquires the locks of its case, but doesn't begin its transaction.
        if (attribute is AttributeKind.Locked && typeAndDerivedTypes.Exists(project.IsCaseOfRequest))
            return Place.Request;
        if (typeAndDerivedTypes.Exists(Frameworks.IsInteractive))
            return Place.InteractiveComponent;

        var isChildComponent = Frameworks.IsComponent(type) && !project.Exports(type) && !typeAndDerivedTypes.Exists(Frameworks.IsRoutable);
        if (isChildComponent)
            return Place.Component;
        if (typeAndDerivedTypes.Exists(IsEndpoint))
            return Place.Endpoint;

        // [Locked] on a FastEndpoints request normally applies to its endpoint. If the project uses IMessageLocks or [ReadsLockAttributes], the
        // request might be locked as a message instead, so its role is unknown.
        var isFastEndpointRequest = typeAndDerivedTypes.Exists(project.IsRequestOfFastEndpoint);
        if (isFastEndpointRequest && attribute is AttributeKind.Locked)
            return project.Names.ContainsAny("IMessageLocks", "ReadsLockAttributes") ? null : Place.Endpoint;
        if (CopiesAttributesOfUnknownTypes())
            return null;

        return isRequest ? Place.Request : ClassifyOtherType(type, typeAndDerivedTypes, isFastEndpointRequest);
    }

    // Classifies a type that is neither a MediatR request nor a known endpoint. Returns null if it might still be one of them.
    private Place? ClassifyOtherType(INamedTypeSymbol type, List<INamedTypeSymbol> typeAndDerivedTypes, bool isFastEndpointRequest)
    {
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

    // A record, a struct or a class without methods is assumed to be a message. Any other class is assumed to be a service, but it might also be
    // a message if it has public properties.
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
        || GetAttributeSources().Any(source => LockingTypes.AreSame(ResolveTypeOf(source), type));

    private bool MightBeEndpoint(INamedTypeSymbol type) =>
        Frameworks.IsNamedController(type)
        || Frameworks.IsServiceContract(type)
        || Frameworks.HasRoute(type)
        || type.GetMembers().OfType<IMethodSymbol>().Any(Frameworks.HasRoute)
        || (project.Exports(type) && type.WithSupertypes().Any(super => super.NameEndsWith("Endpoint", "Endpoints")));

    private bool CopiesAttributesOfUnknownTypes() => GetAttributeSources().Any(IsUnknownType) || DelegateUses.MapsByReflection(project.Names);

    // The EndpointType property of FastEndpoints is exempt, because it always refers to a FastEndpoints endpoint class.
    private bool IsUnknownType(ExpressionSyntax source) =>
        ResolveTypeOf(source) is null && SourceNames.GetUnqualified(source)?.Identifier.ValueText != "EndpointType";

    // WithLockAttributesOf copies the attributes of a type to an endpoint. Returns the expression that specifies the type in each call.
    private IEnumerable<ExpressionSyntax> GetAttributeSources()
    {
        foreach (var name in project.Names.Find("WithLockAttributesOf"))
        {
            var call = SourceNames.GetQualified(name).Parent as InvocationExpressionSyntax;
            var argument = call?.ArgumentList.Arguments.LastOrDefault()?.Expression;

            // Without an argument, as in a method group, the name is returned. It's treated as an unknown type.
            yield return argument ?? name;
        }
    }

    // Returns T for typeof(T), and null for any other expression.
    private INamedTypeSymbol? ResolveTypeOf(ExpressionSyntax argument) =>
        argument is TypeOfExpressionSyntax typeOf && project.Names.Bind(typeOf.Type) is [INamedTypeSymbol type] ? type : null;
}
