using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Represents the HTTP methods for which an endpoint acquires its lock.</summary>
internal sealed class LockedMethods
{
    private const string Get = "GET";

    private static readonly string[] StandardMethods = [Get, "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT", "QUERY"];

    private static readonly LockedMethods All = new([], isExclusionList: true);
    private static readonly LockedMethods OnlyGet = new([Get], isExclusionList: false);
    private static readonly LockedMethods AllButGet = new([Get], isExclusionList: true);

    private readonly string[] _methods;
    private readonly bool _isExclusionList;

    private LockedMethods(string[] methods, bool isExclusionList)
    {
        _methods = methods;
        _isExclusionList = isExclusionList;
    }

    /// <summary>Determines the locked methods from the attribute or, if it lists none, from the kind of endpoint.</summary>
    /// <exception cref="FormatException">The attribute lists no method, an unknown method, or GET for a lock name that requires a form.</exception>
    public static LockedMethods Create(Endpoint endpoint, LockedAttribute locked, LockNameReader names)
    {
        if (locked.Methods is { } methods)
            return new LockedMethods(ValidateAndNormalize(endpoint, methods, names.ReadsForm), isExclusionList: false);

        // A hub connection is one long GET request. The client's other requests belong to the same connection, and would conflict with its lock.
        if (IsHubConnection(endpoint))
            return OnlyGet;

        // A single page endpoint handles both the GET that displays the form and the POST that submits it. A route that's selected with ForRoute can
        // also serve both. The GET has no body to read the lock name from.
        var readsBody = names.ReadsForm || names.ReadsJson;
        var excludesGet = (names.ReadsForm && IsPage(endpoint)) || (readsBody && RouteSelection.IsSelected(endpoint));
        return excludesGet ? AllButGet : All;
    }

    /// <summary>Determines whether the attribute's <c>Methods</c> property lists none of the HTTP methods that the endpoint serves.</summary>
    public static bool Excludes(Endpoint endpoint, LockedAttribute locked) =>
        locked.Methods is { } listed
        && endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is [_, ..] served
        && !served.Select(Normalize).Intersect(listed.Select(Normalize), StringComparer.OrdinalIgnoreCase).Any();

    public bool Includes(string method)
    {
        var isListed = _methods.Contains(Normalize(method), StringComparer.OrdinalIgnoreCase);
        return _isExclusionList ? !isListed : isListed;
    }

    /// <summary>Determines whether any request to the endpoint acquires the lock. An endpoint that lists no HTTP methods serves all of them.</summary>
    public bool IncludesAnyServedBy(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is not [_, ..] served || served.Any(Includes);

    private static string[] ValidateAndNormalize(Endpoint endpoint, string[] methods, bool readsForm)
    {
        if (methods.Length == 0)
        {
            throw new FormatException(
                "The Methods property of [Locked] is empty, so no request would acquire the lock. Remove it, or write Methods = [\"POST\"].");
        }

        var known = StandardMethods.Concat(endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []);
        if (methods.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            throw new FormatException($"The Methods property of [Locked] contains '{unknown}', which is not an HTTP method that the endpoint serves.");

        string[] normalized = [.. methods.Select(Normalize)];
        if (readsForm && normalized.Contains(Get, StringComparer.OrdinalIgnoreCase))
        {
            throw new FormatException(
                "The Methods property of [Locked] includes GET, but a GET request has no form to read the lock name from. "
                + "Remove GET, or use another placeholder.");
        }

        return normalized;
    }

    // HEAD runs the same handler as GET. A WebSocket connection starts with GET over HTTP/1.1, and with CONNECT over HTTP/2.
    private static string Normalize(string method) => HttpMethods.IsHead(method) || HttpMethods.IsConnect(method) ? Get : method;

    private static bool IsPage(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not null || endpoint.IsBlazorPage();

    // The negotiate endpoint of a hub also has HubMetadata.
    private static bool IsHubConnection(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<HubMetadata>() is not null && endpoint.Metadata.GetMetadata<NegotiateMetadata>() is null;
}
