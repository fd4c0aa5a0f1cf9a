using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>Recognizes the role that a type has in a framework, such as a controller, a page or a request.</summary>
internal static class Frameworks
{
    /// <summary>Determines whether the type inherits <c>[Controller]</c>. <c>ControllerBase</c> has it, and <c>[ApiController]</c> extends it.</summary>
    public static bool IsController(INamedTypeSymbol type) => type.InheritsAttribute("Microsoft.AspNetCore.Mvc.ControllerAttribute");

    /// <summary>
    /// Determines whether the type is named like a controller. MVC discovers such classes, but an application without MVC can use the name freely.
    /// </summary>
    public static bool IsNamedController(INamedTypeSymbol type) =>
        type.TypeKind is TypeKind.Class && type.Name.EndsWith("Controller", StringComparison.OrdinalIgnoreCase);

    /// <summary>Determines whether the type is a Razor Page, a page model or a Blazor component.</summary>
    public static bool IsPage(INamedTypeSymbol type) =>
        type.InheritsAttribute("Microsoft.AspNetCore.Mvc.RazorPages.Infrastructure.PageModelAttribute")
        || type.Is("Microsoft.AspNetCore.Mvc.RazorPages.PageBase", "Microsoft.AspNetCore.Components.IComponent");

    public static bool IsComponent(INamedTypeSymbol type) => type.Is("Microsoft.AspNetCore.Components.IComponent");

    /// <summary>Determines whether the type is a component with <c>@rendermode</c>.</summary>
    public static bool IsInteractive(INamedTypeSymbol type) => type.InheritsAttribute("Microsoft.AspNetCore.Components.RenderModeAttribute");

    /// <summary>Determines whether the type is a component with <c>@page</c>.</summary>
    public static bool IsRoutable(INamedTypeSymbol type) => type.HasAttribute("Microsoft.AspNetCore.Components.RouteAttribute");

    public static bool IsHub(INamedTypeSymbol type) =>
        type.Is("Microsoft.AspNetCore.SignalR.Hub", "Microsoft.AspNetCore.Connections.ConnectionHandler");

    public static bool IsGrpcService(INamedTypeSymbol type) => type.InheritsAttribute("Grpc.Core.BindServiceMethodAttribute");

    public static bool IsFastEndpoint(INamedTypeSymbol type) => type.Is("FastEndpoints.IEndpoint", "FastEndpoints.BaseEndpoint");

    /// <summary>Determines whether the type is a code-first service. Only some gRPC frameworks create endpoints for its methods.</summary>
    public static bool IsServiceContract(INamedTypeSymbol type) =>
        type.InheritsAttribute("System.ServiceModel.ServiceContractAttribute", "ProtoBuf.Grpc.Configuration.ServiceAttribute")
        || type.Is("MagicOnion.IServiceMarker");

    /// <summary>
    /// Determines whether the symbol has a routing attribute such as <c>[WolverinePost]</c>. That framework might copy the other attributes to
    /// the endpoint.
    /// </summary>
    public static bool HasRoute(ISymbol symbol) =>
        symbol.GetAttributes().Any(attribute => attribute.AttributeClass is { } type && type.NameEndsWith(
            "GetAttribute", "PostAttribute", "PutAttribute", "PatchAttribute", "DeleteAttribute", "RouteAttribute", "EndpointAttribute"));

    public static bool IsRequest(INamedTypeSymbol type) => type.Is("MediatR.IBaseRequest", "MediatR.IStreamRequest");

    public static bool IsNotification(INamedTypeSymbol type) => type.Is("MediatR.INotification");

    public static bool IsRequestHandler(INamedTypeSymbol type) => type.Is("MediatR.IRequestHandler", "MediatR.IStreamRequestHandler");

    /// <summary>Determines whether the type is a handler, a consumer, a job or a hosted service of any framework, by the names of its interfaces.</summary>
    public static bool IsWorker(INamedTypeSymbol type) =>
        type.AllInterfaces.Any(implemented =>
            implemented.NameEndsWith("Handler", "Consumer", "Job", "HostedService") && implemented.GetMembers().Any(IsOrdinaryMethod));

    public static bool IsMessage(INamedTypeSymbol type) =>
        type.Is("RedisLocking.ILockedMessage", "Mediator.IMessage", "FastEndpoints.ICommandBase", "FastEndpoints.IEvent");

    /// <summary>Determines whether a base type or interface can't be resolved, for example while the code is being edited.</summary>
    public static bool HasUnresolvedSupertype(INamedTypeSymbol type) => type.WithSupertypes().Any(super => super.TypeKind is TypeKind.Error);

    private static bool IsOrdinaryMethod(ISymbol member) => member is IMethodSymbol { MethodKind: MethodKind.Ordinary };
}
