using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Applies conventions to some routes of a builder. All its endpoints have this object as metadata, so that the start can check it.</summary>
internal sealed class ChosenRoutes(IEndpointConventionBuilder all, IEnumerable<RoutePattern> routes) : IEndpointConventionBuilder
{
    private const int MostListed = 50;

    private readonly HashSet<string> _routes = new(routes.Select(TextOf), StringComparer.OrdinalIgnoreCase);

    public IEndpointConventionBuilder All => all;

    public static bool Include(Endpoint endpoint) =>
        endpoint is RouteEndpoint routed && endpoint.Metadata.GetOrderedMetadata<ChosenRoutes>().Any(chosen => chosen.Include(routed.RoutePattern));

    /// <summary>Finds routes that match nothing, and pages or actions that another route reaches without the conventions.</summary>
    public static IEnumerable<string> FindMistakes(IEnumerable<Endpoint> endpoints) =>
        from endpoint in endpoints.OfType<RouteEndpoint>()
        from chosen in endpoint.Metadata.GetOrderedMetadata<ChosenRoutes>()
        group endpoint by chosen into ofBuilder
        from mistake in ofBuilder.Key.FindMistakesIn([.. ofBuilder])
        select mistake;

    /// <summary>Finds routes whose lock no request takes, because its name needs the body and the route serves only GET.</summary>
    public static IEnumerable<string> FindUnlocked(IEnumerable<Endpoint> endpoints, Func<Endpoint, EndpointLock?> findLock) =>
        endpoints.OfType<RouteEndpoint>().Where(endpoint => Include(endpoint) && findLock(endpoint) is { Locked.Methods: null })
            .GroupBy(static endpoint => TextOf(endpoint.RoutePattern), StringComparer.OrdinalIgnoreCase)
            .Where(route => !route.Any(endpoint => CanTake(endpoint, findLock(endpoint)!)))
            .Select(static route =>
                $"ForRoute(\"{route.Key}\") serves only GET, but the name of its lock needs the form or the body, so no request would take the lock. "
                + "Choose the route to which the form is sent.");

    public void Add(Action<EndpointBuilder> convention) => all.Add(OnlyChosen(convention));

    public void Finally(Action<EndpointBuilder> finallyConvention) => all.Finally(OnlyChosen(finallyConvention));

    // Constraints and optional parameters do not count. A conventional route has the names of its controller and action in their places.
    private static string TextOf(RoutePattern route)
    {
        var segments = route.PathSegments.Where(static segment => segment.Parts is not [RoutePatternParameterPart { IsOptional: true }]);
        return $"/{string.Join('/', segments.Select(segment => string.Concat(segment.Parts.Select(TextOfPart))))}";

        string TextOfPart(RoutePatternPart part) => part switch
        {
            RoutePatternParameterPart parameter => route.RequiredValues.GetValueOrDefault(parameter.Name) as string ?? $"{{{parameter.Name}}}",
            RoutePatternSeparatorPart separator => separator.Content,
            _ => ((RoutePatternLiteralPart)part).Content,
        };
    }

    private static bool CanTake(Endpoint endpoint, EndpointLock endpointLock) =>
        endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is not [_, ..] methods || methods.Any(endpointLock.IsTakenBy);

    private static object? HandlerOf(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<PageActionDescriptor>()?.RelativePath
        ?? endpoint.Metadata.GetMetadata<ComponentTypeMetadata>()?.Type
        ?? (object?)(endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { } action ? (action.ControllerTypeInfo, action.MethodInfo) : null);

    private bool Include(RoutePattern route) => _routes.Contains(TextOf(route));

    private Action<EndpointBuilder> OnlyChosen(Action<EndpointBuilder> convention)
    {
        ArgumentNullException.ThrowIfNull(convention);
        return endpoint =>
        {
            if (endpoint is RouteEndpointBuilder routed && Include(routed.RoutePattern))
                convention(endpoint);
        };
    }

    private IEnumerable<string> FindMistakesIn(List<RouteEndpoint> endpoints)
    {
        var known = endpoints.Select(static endpoint => TextOf(endpoint.RoutePattern)).Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        foreach (var route in _routes.Except(known, StringComparer.OrdinalIgnoreCase))
        {
            var likely = known.OrderByDescending(one => one.EndsWith(route[route.LastIndexOf('/')..], StringComparison.OrdinalIgnoreCase)).Take(MostListed);
            yield return $"ForRoute(\"{route}\") matches no endpoint. Write the whole route, with the prefix of its group. "
                + $"Its builder has: {string.Join(", ", likely)}.";
        }

        var handlers = endpoints.Where(endpoint => Include(endpoint.RoutePattern)).Select(HandlerOf).OfType<object>().ToHashSet();
        foreach (var other in endpoints.Where(endpoint => HandlerOf(endpoint) is { } handler && handlers.Contains(handler) && !Include(endpoint)))
            yield return $"ForRoute chooses '{other.DisplayName}', but not its other route. Pass \"{TextOf(other.RoutePattern)}\" to ForRoute too.";
    }
}
