using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Routing;
using RedisLocking.AspNetCore.Endpoints;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Distinguishes an endpoint from its twins, which are endpoints with the same HTTP method and route in this or another application.</summary>
internal sealed class EndpointIdentity
{
    private readonly string _application;
    private readonly string _name;
    private readonly HashSet<string> _twinNames;

    /// <param name="application">The name of this application.</param>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="allEndpoints">
    /// All endpoints of this application. Routing can select a copy, so the list might not contain <paramref name="endpoint"/> itself.
    /// </param>
    public EndpointIdentity(string application, Endpoint endpoint, IEnumerable<Endpoint> allEndpoints)
    {
        // In addition to the twins, the lookup contains the instance in allEndpoints that represents this endpoint.
        var route = EndpointLocks.GetRawRoute(endpoint);
        var twinsByDescription = allEndpoints
            .Where(other => EndpointLocks.GetRawRoute(other) == route && HaveCommonHttpMethod(endpoint, other))
            .ToLookup(Describe, StringComparer.Ordinal);

        _application = application;
        _name = GetName(endpoint, twinsByDescription);
        _twinNames = twinsByDescription
            .SelectMany(static group => group)
            .Select(twin => GetName(twin, twinsByDescription))
            .Where(name => name != _name)
            .ToHashSet(StringComparer.Ordinal);
        RecordScope = _twinNames.Count == 0 ? application : $"{application} {_name}";
        HasIndistinguishableTwin = twinsByDescription[Describe(endpoint)].Skip(1).Any();
    }

    /// <summary>Gets the part of a record name that is specific to this endpoint. If there are no twins, renaming the handler doesn't change it.</summary>
    public string RecordScope { get; }

    /// <summary>Gets a value indicating whether a twin has the same names, hosts, and content types, such as a lambda for another API version.</summary>
    public bool HasIndistinguishableTwin { get; }

    public ResponseOrigin CreateOrigin(string contentDigest) => new(_application, _name, contentDigest);

    /// <summary>
    /// Returns whether a twin produced the stored response. A response from another application always belongs to a twin. Otherwise, if the origin's
    /// endpoint name matches no twin, this endpoint is assumed to have produced the response, possibly before it was renamed. A duplicate request therefore
    /// doesn't run again after a deployment.
    /// </summary>
    public bool IsTwin(ResponseOrigin origin) => origin.Application != _application || _twinNames.Contains(origin.Endpoint);

    // Twins with the same description are distinguished only by their order, and only if they have different handlers.
    private static string GetName(Endpoint endpoint, ILookup<string, Endpoint> twinsByDescription)
    {
        var description = Describe(endpoint);
        var handlers = twinsByDescription[description].Select(FindHandler).Distinct().ToList();
        var position = Math.Max(0, handlers.IndexOf(FindHandler(endpoint)));
        return $"{description} {position}";
    }

    private static string Describe(Endpoint endpoint) => string.Join(' ', [
        endpoint.DisplayName,
        endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName,
        endpoint.Metadata.GetMetadata<IEndpointGroupNameMetadata>()?.EndpointGroupName,
        .. endpoint.Metadata.GetMetadata<IHostMetadata>()?.Hosts ?? [],
        .. endpoint.Metadata.GetMetadata<IAcceptsMetadata>()?.ContentTypes ?? []]);

    private static MethodInfo? FindHandler(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<MethodInfo>() ?? endpoint.Metadata.GetMetadata<ControllerActionDescriptor>()?.MethodInfo;

    private static bool HaveCommonHttpMethod(Endpoint candidate, Endpoint other)
    {
        // An endpoint that lists no HTTP methods serves all of them.
        if (GetHttpMethods(candidate) is not [_, ..] methods || GetHttpMethods(other) is not [_, ..] otherMethods)
            return true;

        return methods.Intersect(otherMethods, StringComparer.OrdinalIgnoreCase).Any();
    }

    private static IReadOnlyList<string>? GetHttpMethods(Endpoint endpoint) => endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods;
}
