using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Routing;
using RedisLocking.AspNetCore.Endpoints;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Tells an endpoint from its twins: endpoints with the same method and route, in this application or another one.</summary>
internal sealed class EndpointIdentity
{
    private readonly string _application;
    private readonly string _name;
    private readonly HashSet<string> _twins;

    /// <param name="application">The name of this application.</param>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="all">All endpoints of this application. Routing builds its own, so <paramref name="endpoint"/> is none of these objects.</param>
    public EndpointIdentity(string application, Endpoint endpoint, IEnumerable<Endpoint> all)
    {
        var route = EndpointLocks.Route(endpoint);
        var twins = all.Where(other => EndpointLocks.Route(other) == route && ShareMethod(endpoint, other)).ToLookup(Describe, StringComparer.Ordinal);
        _application = application;
        _name = NameOf(endpoint);
        _twins = [.. twins.SelectMany(static described => described).Select(NameOf).Where(name => name != _name)];
        Place = _twins.Count == 0 ? application : $"{application} {_name}";
        HasLookalike = twins[Describe(endpoint)].Skip(1).Any();

        // Only their order tells lookalikes apart, and only if they have different handlers.
        string NameOf(Endpoint one) =>
            $"{Describe(one)} {Math.Max(0, twins[Describe(one)].Select(HandlerOf).Distinct().ToList().IndexOf(HandlerOf(one)))}";
    }

    /// <summary>A part of the name of the endpoint's own records. Without twins, it survives a rename of the handler.</summary>
    public string Place { get; }

    /// <summary>Whether a twin has the same names, hosts and content types, such as a lambda for another version of an API.</summary>
    public bool HasLookalike { get; }

    public AnswerOrigin OriginOf(string content) => new(_application, _name, content);

    /// <summary>An unknown name is the one that this endpoint had before a deployment, so a repeated request must not run again.</summary>
    public bool IsTwin(AnswerOrigin origin) => origin.Application != _application || _twins.Contains(origin.Endpoint);

    private static string Describe(Endpoint endpoint) => string.Join(' ', [
        endpoint.DisplayName,
        endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName,
        endpoint.Metadata.GetMetadata<IEndpointGroupNameMetadata>()?.EndpointGroupName,
        .. endpoint.Metadata.GetMetadata<IHostMetadata>()?.Hosts ?? [],
        .. endpoint.Metadata.GetMetadata<IAcceptsMetadata>()?.ContentTypes ?? []]);

    private static MethodInfo? HandlerOf(Endpoint endpoint) => endpoint.Metadata.GetMetadata<MethodInfo>() ?? endpoint.Metadata.GetMetadata<ControllerActionDescriptor>()?.MethodInfo;

    private static bool ShareMethod(Endpoint one, Endpoint other) =>
        MethodsOf(one) is not [_, ..] methods || MethodsOf(other) is not [_, ..] others || methods.Intersect(others, StringComparer.OrdinalIgnoreCase).Any();

    private static IReadOnlyList<string>? MethodsOf(Endpoint endpoint) => endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods;
}
