using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>The HTTP methods with which requests of an endpoint take its lock.</summary>
internal sealed class LockedMethods
{
    private const string Get = "GET";

    private static readonly string[] Standard = [Get, "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT", "QUERY"];

    private static readonly LockedMethods All = new([], areLocked: false);
    private static readonly LockedMethods OnlyGet = new([Get], areLocked: true);
    private static readonly LockedMethods AllButGet = new([Get], areLocked: false);

    private readonly string[] _methods;
    private readonly bool _areLocked;

    private LockedMethods(string[] methods, bool areLocked)
    {
        _methods = methods;
        _areLocked = areLocked;
    }

    /// <exception cref="FormatException">The attribute has a method that the endpoint does not serve, or that cannot have the required form.</exception>
    public static LockedMethods Of(Endpoint endpoint, LockedAttribute locked, NameReader names)
    {
        if (locked.Methods is { } methods)
            return new LockedMethods(Checked(endpoint, methods, names.ReadsForm), areLocked: true);

        // A connection is one long GET. The client's other requests belong to the same connection, and its own lock would refuse them.
        if (IsConnection(endpoint))
            return OnlyGet;

        // A page is one endpoint for the GET that shows the form and the POST that sends it. A route may have an endpoint for each.
        return (names.ReadsForm && IsPage(endpoint)) || ((names.ReadsForm || names.ReadsJson) && ChosenRoutes.Include(endpoint)) ? AllButGet : All;
    }

    public bool Include(string method) => _methods.Contains(WithoutVariants(method), StringComparer.OrdinalIgnoreCase) == _areLocked;

    private static string[] Checked(Endpoint endpoint, string[] methods, bool readsForm)
    {
        if (methods.Length == 0)
            throw new FormatException("Methods of [Locked] is empty, so no request would take the lock. Add methods, as in Methods = [\"POST\"], or remove it.");

        var known = Standard.Concat(endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []);
        if (methods.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            throw new FormatException($"Methods of [Locked] has '{unknown}', which is not an HTTP method that the endpoint serves.");

        string[] distinct = [.. methods.Select(WithoutVariants)];
        return readsForm && distinct.Contains(Get, StringComparer.OrdinalIgnoreCase)
            ? throw new FormatException("Methods of [Locked] has GET, but a GET request has no form, which the name of the lock needs. Remove GET, or use another value in the name.")
            : distinct;
    }

    // HEAD runs the same handler as GET. A WebSocket begins with GET over HTTP/1.1 and with CONNECT over HTTP/2.
    private static string WithoutVariants(string method) => HttpMethods.IsHead(method) || HttpMethods.IsConnect(method) ? Get : method;

    private static bool IsPage(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not null || endpoint.Metadata.GetMetadata<ComponentTypeMetadata>() is not null;

    // The negotiate endpoint beside the hub has both kinds of metadata.
    private static bool IsConnection(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<HubMetadata>() is not null && endpoint.Metadata.GetMetadata<NegotiateMetadata>() is null;
}
