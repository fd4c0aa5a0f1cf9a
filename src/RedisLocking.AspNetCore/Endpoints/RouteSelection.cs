using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Represents a <c>ForRoute</c> call, and applies conventions to the selected routes of a builder. Every endpoint of that builder has this object as
/// metadata, so that the selection can be validated at startup.
/// </summary>
internal sealed class RouteSelection(IEndpointConventionBuilder innerBuilder, IEnumerable<RoutePattern> routes) : IEndpointConventionBuilder
{
    // Recorded for ApplyConventions, which applies them to endpoints that are already built.
    private readonly List<Action<EndpointBuilder>> _conventions = [];

    public IEndpointConventionBuilder InnerBuilder => innerBuilder;

    public HashSet<string> Routes { get; } = new(routes.Select(FormatRoute), StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the metadata that the conventions of all <c>ForRoute</c> calls have added to the endpoint.</summary>
    public static IEnumerable<object> GetAddedMetadata(Endpoint endpoint) =>
        endpoint.Metadata.GetOrderedMetadata<AppliedConvention>().SelectMany(static applied => applied.Added);

    /// <summary>Determines whether a convention of any <c>ForRoute</c> call was applied to the endpoint.</summary>
    public static bool IsSelected(Endpoint endpoint) => endpoint.Metadata.GetMetadata<AppliedConvention>() is not null;

    /// <summary>
    /// Formats a route for comparison, without constraints and optional parameters. In a conventional route, the controller and action parameters are
    /// replaced by their values.
    /// </summary>
    public static string FormatRoute(RoutePattern route)
    {
        var segments = route.PathSegments.Where(static segment => segment.Parts is not [RoutePatternParameterPart { IsOptional: true }]);
        var formattedSegments = segments.Select(segment => string.Concat(segment.Parts.Select(FormatPart)));
        return $"/{string.Join('/', formattedSegments)}";

        string FormatPart(RoutePatternPart part) => part switch
        {
            RoutePatternParameterPart parameter => route.RequiredValues.GetValueOrDefault(parameter.Name) as string ?? $"{{{parameter.Name}}}",
            RoutePatternSeparatorPart separator => separator.Content,
            _ => ((RoutePatternLiteralPart)part).Content,
        };
    }

    public bool Matches(Endpoint endpoint) => endpoint is RouteEndpoint routed && Routes.Contains(FormatRoute(routed.RoutePattern));

    public void Add(Action<EndpointBuilder> convention)
    {
        var wrapped = RegisterAndWrap(convention);
        innerBuilder.Add(wrapped);
    }

    public void Finally(Action<EndpointBuilder> finallyConvention)
    {
        var wrapped = RegisterAndWrap(finallyConvention);
        innerBuilder.Finally(wrapped);
    }

    /// <summary>
    /// Applies the conventions to an endpoint that is already built, unless they were applied while it was built. The caller must have checked that
    /// the endpoint is selected.
    /// </summary>
    public Endpoint ApplyConventions(Endpoint endpoint, IServiceProvider services)
    {
        var isAlreadyApplied = endpoint.Metadata.GetOrderedMetadata<AppliedConvention>().Any(applied => applied.Selection == this);
        if (endpoint.RequestDelegate is null || isAlreadyApplied)
            return endpoint;

        var pattern = (endpoint as RouteEndpoint)?.RoutePattern ?? RoutePatternFactory.Parse("");
        var builder = new RouteEndpointBuilder(endpoint.RequestDelegate, pattern, order: 0)
        {
            ApplicationServices = services,
            DisplayName = endpoint.DisplayName,
        };
        foreach (var convention in _conventions)
            convention(builder);
        return endpoint.With(builder.Build().RequestDelegate, [.. builder.Metadata]);
    }

    // Records the convention, and returns a wrapper that applies it only to the selected routes.
    private Action<EndpointBuilder> RegisterAndWrap(Action<EndpointBuilder> convention)
    {
        ArgumentNullException.ThrowIfNull(convention);
        _conventions.Add(ApplyAndMark);
        return endpoint =>
        {
            if (endpoint is RouteEndpointBuilder routed && Routes.Contains(FormatRoute(routed.RoutePattern)))
                ApplyAndMark(endpoint);
        };

        void ApplyAndMark(EndpointBuilder endpoint)
        {
            var originalCount = endpoint.Metadata.Count;
            convention(endpoint);
            endpoint.Metadata.Add(new AppliedConvention(this, [.. endpoint.Metadata.Skip(originalCount)]));
        }
    }

    private sealed record AppliedConvention(RouteSelection Selection, object[] Added);
}
