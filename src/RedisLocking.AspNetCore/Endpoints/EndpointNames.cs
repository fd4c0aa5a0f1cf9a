using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Gets the names of endpoints for logs and metrics. Unlike <see cref="EndpointLocks.GetRawRoute"/>, these names are never stored.</summary>
internal static class EndpointNames
{
    /// <summary>Gets the route pattern. All actions share a conventional route, so it's returned with the action's values: <c>/Orders/Pay</c>.</summary>
    public static string GetRoute(Endpoint endpoint)
    {
        if (endpoint is not RouteEndpoint { RoutePattern: var pattern })
            return EndpointLocks.GetRawRoute(endpoint);

        var isConventional = pattern.Parameters.Any(parameter => pattern.RequiredValues.GetValueOrDefault(parameter.Name) is string);
        return isConventional ? RouteSelection.FormatRoute(pattern) : EndpointLocks.GetRawRoute(endpoint);
    }

    /// <summary>Gets the route with the HTTP methods, which distinguish the endpoints of one route: <c>POST /orders/{id}</c>.</summary>
    public static string GetMethodsAndRoute(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is [_, ..] methods
            ? $"{string.Join(", ", methods)} {GetRoute(endpoint)}"
            : GetRoute(endpoint);
}
