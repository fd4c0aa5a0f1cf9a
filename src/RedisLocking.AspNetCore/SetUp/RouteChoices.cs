using System.Reflection;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Validates the <c>ForRoute</c> calls against the mapped endpoints, and applies their conventions to endpoints that they missed.</summary>
internal sealed class RouteChoices(IServiceProvider services)
{
    private const int MostListed = 50;

    private readonly List<ChosenRoutes> _ofGroups = [];
    private ILookup<object?, ChosenRoutes>? _byHandler;

    /// <summary>Registers a selection on a group. It can't be found through metadata if the group has no endpoints.</summary>
    public void AddOfGroup(ChosenRoutes chosen) => _ofGroups.Add(chosen);

    /// <summary>Records which pages and actions are selected. Call it before the first request.</summary>
    public void Learn(IEnumerable<Endpoint> endpoints) =>
        _byHandler = endpoints.SelectMany(ChoicesOf, static (endpoint, chosen) => (Handler: PageOrActionOf(endpoint), chosen))
            .Where(static pair => pair.Handler is not null).ToLookup(static pair => pair.Handler, static pair => pair.chosen);

    /// <summary>
    /// Applies the conventions that missed the endpoint. Blazor runs conventions before it adds the group prefix, and the target of a fallback or
    /// dynamic route has no route to compare.
    /// </summary>
    public Endpoint Complete(Endpoint endpoint)
    {
        var selections = endpoint is RouteEndpoint ? ChoicesOf(endpoint) : _byHandler?[PageOrActionOf(endpoint)] ?? [];
        return selections.Aggregate(endpoint, (completed, chosen) => chosen.Complete(completed, services));
    }

    /// <summary>Finds selected routes that match no endpoint, and selected pages or actions that are reachable through an unprotected route.</summary>
    public IEnumerable<string> FindMistakes(List<Endpoint> endpoints) =>
        endpoints.SelectMany(static endpoint => endpoint.Metadata.GetOrderedMetadata<ChosenRoutes>()).Union(_ofGroups)
            .SelectMany(chosen => FindMistakes(chosen, [.. endpoints.OfType<RouteEndpoint>().Where(endpoint => endpoint.Metadata.Contains(chosen))]))
            .Concat(FindOtherRoutes(endpoints, PageOrActionOf));

    /// <summary>
    /// Finds other selected handlers that are reachable through an unprotected route. These are only logged, because one method can serve unrelated
    /// resources.
    /// </summary>
    public static IEnumerable<string> FindSharedMethods(List<Endpoint> endpoints) => FindOtherRoutes(endpoints, MethodOf);

    private static IEnumerable<ChosenRoutes> ChoicesOf(Endpoint endpoint) =>
        endpoint.Metadata.GetOrderedMetadata<ChosenRoutes>().Where(chosen => chosen.Names(endpoint));

    private static MemberInfo? MethodOf(Endpoint endpoint) =>
        PageOrActionOf(endpoint) is null ? FastEndpoint.Of(endpoint)?.Class ?? (MemberInfo?)endpoint.Metadata.GetMetadata<MethodInfo>() : null;

    private static object? PageOrActionOf(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<PageActionDescriptor>()?.RelativePath
        ?? endpoint.Metadata.GetMetadata<ComponentTypeMetadata>()?.Type
        ?? (object?)(endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { } action ? (action.ControllerTypeInfo, action.MethodInfo) : null);

    private static IEnumerable<string> FindMistakes(ChosenRoutes chosen, List<RouteEndpoint> ofBuilder)
    {
        var known = ofBuilder.Select(static endpoint => ChosenRoutes.TextOf(endpoint.RoutePattern)).Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        foreach (var route in chosen.Routes.Except(known, StringComparer.OrdinalIgnoreCase))
        {
            var likely = known.OrderByDescending(one => one.EndsWith(route[route.LastIndexOf('/')..], StringComparison.OrdinalIgnoreCase)).Take(MostListed);
            yield return $"ForRoute(\"{route}\") matches no endpoint. Specify the full route, including the group prefix. "
                + $"Its builder has: {string.Join(", ", likely.DefaultIfEmpty("no endpoint"))}.";
        }

        var handlers = ofBuilder.Where(chosen.Names).Select(PageOrActionOf).OfType<object>().ToHashSet();
        var unselected = ofBuilder.Where(endpoint => PageOrActionOf(endpoint) is { } handler && handlers.Contains(handler) && !ChoicesOf(endpoint).Any());
        foreach (var other in unselected)
        {
            var route = ChosenRoutes.TextOf(other.RoutePattern);
            yield return $"ForRoute selects '{other.DisplayName}', but not its other route. Pass \"{route}\" to ForRoute too.";
        }
    }

    // Excludes the unselected routes of a page or action on the same builder, which the method above reports.
    private static IEnumerable<string> FindOtherRoutes(List<Endpoint> endpoints, Func<Endpoint, object?> handlerOf) => (
        from endpoint in endpoints.OfType<RouteEndpoint>()
        where endpoint.Metadata.GetMetadata<ISuppressMatchingMetadata>() is not { SuppressMatching: true }
        group endpoint by handlerOf(endpoint) into routes
        where routes.Key is not null
        from chosen in routes.Where(ChosenRoutes.Include)
        from other in routes
        where ChoicesOf(other).Any() || PageOrActionOf(other) is null || !ChoicesOf(chosen).Any(other.Metadata.Contains)
        from lacking in ChosenRoutes.AddedTo(chosen).Select(added => Lacking(added, other.Metadata)).OfType<string>()
        let route = ChosenRoutes.TextOf(other.RoutePattern)
        select $"ForRoute protects '{chosen.DisplayName}', but the route \"{route}\" reaches the same handler without protection. "
            + $"Select that route with ForRoute on the builder that maps it, and call {lacking}.").Distinct(StringComparer.Ordinal);

    private static string? Lacking(object added, EndpointMetadataCollection other) => added switch
    {
        LockedAttribute when !other.Any(static one => one is LockedAttribute or DisableLockingAttribute) => "RequireLock or DisableLocking",
        IdempotentAttribute when !other.Any(static one => one is IdempotentAttribute or DisableIdempotencyAttribute) =>
            "RequireIdempotency or DisableIdempotency",
        _ => null,
    };
}
