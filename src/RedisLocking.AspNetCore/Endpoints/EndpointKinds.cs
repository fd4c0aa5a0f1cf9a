using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.SignalR;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>What only some kinds of endpoints have.</summary>
internal static class EndpointKinds
{
    public static bool IsHubOrGrpc(this Endpoint endpoint) =>
        endpoint.Metadata.Any(static one => one is HubMetadata || GrpcMethods.IsMetadata(one));

    /// <summary>Adds a filter to the action of a controller or a page. That must happen before its first request, because MVC caches the filters then.</summary>
    public static void AddLastFilter(this Endpoint endpoint, IFilterMetadata filter)
    {
        if (endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action && !endpoint.HasFilter(filter))
            action.FilterDescriptors = [.. action.FilterDescriptors ?? [], new FilterDescriptor(filter, FilterScope.Last)];
    }

    public static bool HasFilter(this Endpoint endpoint, IFilterMetadata filter) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>()?.FilterDescriptors?.Any(added => added.Filter == filter) is true;
}
