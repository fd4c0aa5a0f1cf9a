using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>What only some kinds of endpoints have.</summary>
internal static class EndpointKinds
{
    public static bool IsHubOrGrpc(this Endpoint endpoint) =>
        endpoint.Metadata.Any(static one => one is HubMetadata || GrpcMethods.IsMetadata(one));

    public static bool IsBlazorPage(this Endpoint endpoint) => endpoint.Metadata.GetMetadata<ComponentTypeMetadata>() is not null;

    /// <summary>Adds a filter to the action of a controller or a page. That must happen before its first request, because MVC caches the filters then.</summary>
    public static void AddFilter(this Endpoint endpoint, IFilterMetadata filter, int? scope = null)
    {
        if (endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action && !endpoint.HasFilter(filter))
            action.FilterDescriptors = [.. action.FilterDescriptors ?? [], new FilterDescriptor(filter, scope ?? FilterScope.Last)];
    }

    /// <summary>A copy with more metadata, and with another delegate unless that is null. The target of a fallback has no route.</summary>
    public static Endpoint With(this Endpoint endpoint, RequestDelegate? run, params object[] metadata) => endpoint is RouteEndpoint routed
        ? new RouteEndpoint(run ?? routed.RequestDelegate!, routed.RoutePattern, routed.Order, new([.. routed.Metadata, .. metadata]), routed.DisplayName)
        : new Endpoint(run ?? endpoint.RequestDelegate, new([.. endpoint.Metadata, .. metadata]), endpoint.DisplayName);

    public static bool HasFilter(this Endpoint endpoint, IFilterMetadata filter) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>()?.FilterDescriptors?.Any(added => added.Filter == filter) is true;
}
