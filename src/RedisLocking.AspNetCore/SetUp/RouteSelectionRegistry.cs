using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Validates each <c>ForRoute</c> call (a <see cref="RouteSelection"/>) against the mapped endpoints. It also applies the conventions of the call to
/// endpoints that couldn't be matched by route while they were built.
/// </summary>
internal sealed class RouteSelectionRegistry(IServiceProvider services)
{
    private const int MaxListedRoutes = 50;

    private readonly List<RouteSelection> _groupSelections = [];

    // The key is the result of FindPageOrAction. Null until RecordHandlers is called.
    private ILookup<object?, RouteSelection>? _byHandler;

    /// <summary>Registers a selection on a group. It can't be found through metadata if the group has no endpoints.</summary>
    public void AddGroupSelection(RouteSelection selection) => _groupSelections.Add(selection);

    /// <summary>Records which pages and actions are selected. This method must run before the first request.</summary>
    public void RecordHandlers(IEnumerable<Endpoint> endpoints) =>
        _byHandler = endpoints
            .SelectMany(GetSelections, static (endpoint, selection) => (Handler: FindPageOrAction(endpoint), Selection: selection))
            .Where(static pair => pair.Handler is not null)
            .ToLookup(static pair => pair.Handler, static pair => pair.Selection);

    /// <summary>
    /// Applies the <c>ForRoute</c> conventions that weren't applied when the endpoint was built. That happens in Blazor, which runs conventions before
    /// it adds the group prefix, and for the target of a fallback or dynamic route, which has no route to compare.
    /// </summary>
    public Endpoint ApplyConventions(Endpoint endpoint)
    {
        var selections = endpoint is RouteEndpoint ? GetSelections(endpoint) : _byHandler?[FindPageOrAction(endpoint)];
        foreach (var selection in selections ?? [])
            endpoint = selection.ApplyConventions(endpoint, services);
        return endpoint;
    }

    /// <summary>Finds selected routes that match no endpoint, and selected pages or actions that are reachable through an unprotected route.</summary>
    public IEnumerable<string> FindErrors(List<Endpoint> endpoints)
    {
        var selections = endpoints
            .SelectMany(static endpoint => endpoint.Metadata.GetOrderedMetadata<RouteSelection>())
            .Union(_groupSelections);
        return selections
            .SelectMany(selection => FindErrors(selection, GetBuilderEndpoints(selection)))
            .Concat(FindUnprotectedRoutes(endpoints, FindPageOrAction));

        List<RouteEndpoint> GetBuilderEndpoints(RouteSelection selection) =>
            [.. endpoints.OfType<RouteEndpoint>().Where(endpoint => endpoint.Metadata.Contains(selection))];
    }

    /// <summary>
    /// Finds selected minimal API handlers and FastEndpoints classes that are also reachable through an unprotected route. Unlike for pages and
    /// actions, this is only logged, because one method can serve unrelated resources.
    /// </summary>
    public static IEnumerable<string> FindSharedMethods(List<Endpoint> endpoints) => FindUnprotectedRoutes(endpoints, FindHandlerMethod);

    private static IEnumerable<RouteSelection> GetSelections(Endpoint endpoint) =>
        endpoint.Metadata.GetOrderedMetadata<RouteSelection>().Where(selection => selection.Matches(endpoint));

    private static MemberInfo? FindHandlerMethod(Endpoint endpoint)
    {
        if (FindPageOrAction(endpoint) is not null)
            return null;
        if (FastEndpoint.Find(endpoint)?.EndpointType is { } endpointClass)
            return endpointClass;

        return endpoint.Metadata.GetMetadata<MethodInfo>();
    }

    // Returns a key that's equal for all endpoints of one page or action, or null for any other kind of endpoint.
    private static object? FindPageOrAction(Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<PageActionDescriptor>()?.RelativePath is { } pagePath)
            return pagePath;
        if (BlazorPages.FindComponent(endpoint) is { } component)
            return component;
        if (endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { } action)
            return (action.ControllerTypeInfo, action.MethodInfo);

        return null;
    }

    private static IEnumerable<string> FindErrors(RouteSelection selection, List<RouteEndpoint> builderEndpoints) =>
        FindUnmatchedRoutes(selection, builderEndpoints).Concat(FindUnselectedRoutes(selection, builderEndpoints));

    private static IEnumerable<string> FindUnmatchedRoutes(RouteSelection selection, List<RouteEndpoint> builderEndpoints)
    {
        var mappedRoutes = builderEndpoints
            .Select(static endpoint => RouteSelection.FormatRoute(endpoint.RoutePattern))
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .ToList();
        foreach (var route in selection.Routes.Except(mappedRoutes, StringComparer.OrdinalIgnoreCase))
        {
            // Routes with the same last segment are listed first, because the group prefix might be missing.
            var lastSegment = route[route.LastIndexOf('/')..];
            var suggestions = mappedRoutes
                .OrderByDescending(mappedRoute => mappedRoute.EndsWith(lastSegment, StringComparison.OrdinalIgnoreCase))
                .Take(MaxListedRoutes);
            yield return $"ForRoute(\"{route}\") matches no endpoint. Specify the full route, including the group prefix. "
                + $"Available routes: {string.Join(", ", suggestions.DefaultIfEmpty("none"))}.";
        }
    }

    // Finds the other routes of the selected pages and actions, if no ForRoute call selects them.
    private static IEnumerable<string> FindUnselectedRoutes(RouteSelection selection, List<RouteEndpoint> builderEndpoints)
    {
        var handlers = builderEndpoints
            .Where(selection.Matches)
            .Select(FindPageOrAction)
            .OfType<object>()
            .ToHashSet();
        var unselected = builderEndpoints
            .Where(endpoint => FindPageOrAction(endpoint) is { } handler && handlers.Contains(handler))
            .Where(endpoint => !GetSelections(endpoint).Any());
        foreach (var other in unselected)
        {
            var route = RouteSelection.FormatRoute(other.RoutePattern);
            yield return $"ForRoute selects '{other.DisplayName}', but not its other route. Pass \"{route}\" to ForRoute too.";
        }
    }

    private static IEnumerable<string> FindUnprotectedRoutes(List<Endpoint> endpoints, Func<Endpoint, object?> getHandler)
    {
        var routesByHandler = endpoints
            .OfType<RouteEndpoint>()
            .Where(static endpoint => endpoint.Metadata.GetMetadata<ISuppressMatchingMetadata>() is not { SuppressMatching: true })
            .GroupBy(endpoint => getHandler(endpoint))
            .Where(static routes => routes.Key is not null);
        var errors =
            from routes in routesByHandler
            from selected in routes.Where(RouteSelection.IsSelected)
            from other in routes
            where !IsUnselectedRouteOfSameBuilder(other, selected)
            from error in DescribeMissingProtection(selected, other)
            select error;
        return errors.Distinct(StringComparer.Ordinal);
    }

    // Returns an error for each attribute that ForRoute added to the selected endpoint, and that the other endpoint neither has nor disables.
    private static IEnumerable<string> DescribeMissingProtection(RouteEndpoint selected, RouteEndpoint other)
    {
        foreach (var added in RouteSelection.GetAddedMetadata(selected))
        {
            if (FindRemedy(added, other.Metadata) is not { } remedy)
                continue;

            var route = RouteSelection.FormatRoute(other.RoutePattern);
            yield return $"ForRoute protects '{selected.DisplayName}', but the route \"{route}\" reaches the same handler without protection. "
                + $"Select that route with ForRoute on the builder that maps it, and call {remedy}.";
        }
    }

    // FindUnselectedRoutes already reports an unselected route of a page or action that the same builder maps, so it must not be reported twice.
    private static bool IsUnselectedRouteOfSameBuilder(Endpoint other, Endpoint selected) =>
        !GetSelections(other).Any() && FindPageOrAction(other) is not null && GetSelections(selected).Any(other.Metadata.Contains);

    private static string? FindRemedy(object added, EndpointMetadataCollection other) => added switch
    {
        LockedAttribute when !other.Any(static item => item is LockedAttribute or DisableLockingAttribute) => "RequireLock or DisableLocking",
        IdempotentAttribute when !other.Any(static item => item is IdempotentAttribute or DisableIdempotencyAttribute) =>
            "RequireIdempotency or DisableIdempotency",
        _ => null,
    };
}
