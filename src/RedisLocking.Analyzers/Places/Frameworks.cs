using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>The roles that frameworks give to a type.</summary>
internal static class Frameworks
{
    /// <summary><c>ControllerBase</c> has this attribute, and <c>[ApiController]</c> extends it.</summary>
    public static bool IsController(INamedTypeSymbol type) => type.InheritsAttribute("Microsoft.AspNetCore.Mvc.ControllerAttribute");

    /// <summary>MVC also discovers a class by its name, but an application without MVC can use that name for anything.</summary>
    public static bool IsNamedController(INamedTypeSymbol type) => type.TypeKind is TypeKind.Class && type.Name.EndsWith("Controller", StringComparison.OrdinalIgnoreCase);

    /// <summary>A Razor Page, its model, or a component of Blazor.</summary>
    public static bool IsPage(INamedTypeSymbol type) =>
        type.InheritsAttribute("Microsoft.AspNetCore.Mvc.RazorPages.Infrastructure.PageModelAttribute")
        || type.Is("Microsoft.AspNetCore.Mvc.RazorPages.PageBase", "Microsoft.AspNetCore.Components.IComponent");

    public static bool IsComponent(INamedTypeSymbol type) => type.Is("Microsoft.AspNetCore.Components.IComponent");

    /// <summary>A component with <c>@rendermode</c>.</summary>
    public static bool IsInteractive(INamedTypeSymbol type) => type.InheritsAttribute("Microsoft.AspNetCore.Components.RenderModeAttribute");

    /// <summary>A component with <c>@page</c>.</summary>
    public static bool IsRoutable(INamedTypeSymbol type) => type.HasAttribute("Microsoft.AspNetCore.Components.RouteAttribute");

    public static bool IsHub(INamedTypeSymbol type) => type.Is("Microsoft.AspNetCore.SignalR.Hub", "Microsoft.AspNetCore.Connections.ConnectionHandler");

    public static bool IsGrpcService(INamedTypeSymbol type) => type.InheritsAttribute("Grpc.Core.BindServiceMethodAttribute");

    public static bool IsFastEndpoint(INamedTypeSymbol type) => type.Is("FastEndpoints.IEndpoint", "FastEndpoints.BaseEndpoint");

    /// <summary>A service that is defined by an interface. Some frameworks for gRPC make endpoints of it, others do not.</summary>
    public static bool IsServiceContract(INamedTypeSymbol type) =>
        type.InheritsAttribute("System.ServiceModel.ServiceContractAttribute", "ProtoBuf.Grpc.Configuration.ServiceAttribute") || type.Is("MagicOnion.IServiceMarker");

    /// <summary>Whether it has an attribute such as <c>[WolverinePost]</c>. Its framework may pass the other attributes on to the endpoint.</summary>
    public static bool HasRoute(ISymbol symbol) =>
        symbol.GetAttributes().Any(attribute => attribute.AttributeClass is { } type && type.NameEndsWith(
            "GetAttribute", "PostAttribute", "PutAttribute", "PatchAttribute", "DeleteAttribute", "RouteAttribute", "EndpointAttribute"));

    public static bool IsRequest(INamedTypeSymbol type) => type.Is("MediatR.IBaseRequest", "MediatR.IStreamRequest");

    public static bool IsNotification(INamedTypeSymbol type) => type.Is("MediatR.INotification");

    public static bool IsRequestHandler(INamedTypeSymbol type) => type.Is("MediatR.IRequestHandler", "MediatR.IStreamRequestHandler");

    /// <summary>A handler, a consumer, a job or a hosted service of any framework.</summary>
    public static bool IsWorker(INamedTypeSymbol type) =>
        type.AllInterfaces.Any(implemented => implemented.NameEndsWith("Handler", "Consumer", "Job", "HostedService") && implemented.GetMembers().Any(IsOrdinaryMethod));

    public static bool IsMessage(INamedTypeSymbol type) => type.Is("RedisLocking.ILockedMessage", "Mediator.IMessage", "FastEndpoints.ICommandBase", "FastEndpoints.IEvent");

    /// <summary>Whether a supertype is not known, as while the user types.</summary>
    public static bool IsIncomplete(INamedTypeSymbol type) => type.WithSupertypes().Any(super => super.TypeKind is TypeKind.Error);

    private static bool IsOrdinaryMethod(ISymbol member) => member is IMethodSymbol { MethodKind: MethodKind.Ordinary };
}
