using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Provides extension methods that inspect, copy, and add MVC filters to endpoints.</summary>
internal static class EndpointExtensions
{
    public static bool IsHubOrGrpc(this Endpoint endpoint) =>
        endpoint.Metadata.Any(static item => item is HubMetadata || GrpcMethods.IsMetadata(item));

    public static bool IsFenced(this Endpoint endpoint) => endpoint.Metadata.GetMetadata<IFencedWork>() is not null;

    public static bool IsBlazorPage(this Endpoint endpoint) => endpoint.Metadata.Any(BlazorPages.IsMetadata);

    /// <summary>Adds a filter to a controller action or a Razor Page. MVC caches the filters on the first request, so a later call has no effect.</summary>
    public static void AddFilter(this Endpoint endpoint, IFilterMetadata filter, int? scope = null)
    {
        if (endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action && !endpoint.HasFilter(filter))
            action.FilterDescriptors = [.. action.FilterDescriptors ?? [], new FilterDescriptor(filter, scope ?? FilterScope.Last)];
    }

    /// <summary>Creates a copy of the endpoint with additional metadata. The copy keeps the original delegate if <paramref name="run"/> is null.</summary>
    public static Endpoint With(this Endpoint endpoint, RequestDelegate? run, params object[] metadata)
    {
        var requestDelegate = run ?? endpoint.RequestDelegate;
        EndpointMetadataCollection combined = new([.. endpoint.Metadata, .. metadata]);

        // The target of a fallback has no route.
        return endpoint is RouteEndpoint routed
            ? new RouteEndpoint(requestDelegate!, routed.RoutePattern, routed.Order, combined, routed.DisplayName)
            : new Endpoint(requestDelegate, combined, endpoint.DisplayName);
    }

    public static bool HasFilter(this Endpoint endpoint, IFilterMetadata filter) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>()?.FilterDescriptors?.Any(added => added.Filter == filter) is true;
}
