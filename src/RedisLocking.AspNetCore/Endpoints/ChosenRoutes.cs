using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Represents a <c>ForRoute</c> call, and applies conventions to the selected routes of a builder. Every endpoint of that builder has this object as
/// metadata, so that the selection can be validated at startup.
/// </summary>
internal sealed class ChosenRoutes(IEndpointConventionBuilder all, IEnumerable<RoutePattern> routes) : IEndpointConventionBuilder
{
    private readonly List<Action<EndpointBuilder>> _conventions = [];

    public IEndpointConventionBuilder All => all;

    public HashSet<string> Routes { get; } = new(routes.Select(TextOf), StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the metadata that the conventions of all <c>ForRoute</c> calls have added to the endpoint.</summary>
    public static IEnumerable<object> AddedTo(Endpoint endpoint) => endpoint.Metadata.GetOrderedMetadata<Mark>().SelectMany(static mark => mark.Added);

    /// <summary>Determines whether a convention of any <c>ForRoute</c> call was applied to the endpoint.</summary>
    public static bool Include(Endpoint endpoint) => endpoint.Metadata.GetMetadata<Mark>() is not null;

    /// <summary>
    /// Formats a route for comparison, without constraints and optional parameters. In a conventional route, the controller and action parameters are
    /// replaced by their values.
    /// </summary>
    public static string TextOf(RoutePattern route)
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

    public bool Names(Endpoint endpoint) => endpoint is RouteEndpoint routed && Routes.Contains(TextOf(routed.RoutePattern));

    public void Add(Action<EndpointBuilder> convention) => all.Add(OnlyChosen(convention));

    public void Finally(Action<EndpointBuilder> finallyConvention) => all.Finally(OnlyChosen(finallyConvention));

    /// <summary>Applies the conventions to an endpoint that is already built, unless they were applied while it was built.</summary>
    public Endpoint Complete(Endpoint endpoint, IServiceProvider services)
    {
        if (endpoint.RequestDelegate is null || endpoint.Metadata.GetOrderedMetadata<Mark>().Any(mark => mark.Chosen == this))
            return endpoint;

        var pattern = (endpoint as RouteEndpoint)?.RoutePattern ?? RoutePatternFactory.Parse("");
        var builder = new RouteEndpointBuilder(endpoint.RequestDelegate, pattern, order: 0)
        {
            ApplicationServices = services,
            DisplayName = endpoint.DisplayName,
        };
        _conventions.ForEach(convention => convention(builder));
        return endpoint.With(builder.Build().RequestDelegate, [.. builder.Metadata]);
    }

    private Action<EndpointBuilder> OnlyChosen(Action<EndpointBuilder> convention)
    {
        ArgumentNullException.ThrowIfNull(convention);
        _conventions.Add(ApplyAndMark);
        return endpoint =>
        {
            if (endpoint is RouteEndpointBuilder routed && Routes.Contains(TextOf(routed.RoutePattern)))
                ApplyAndMark(endpoint);
        };

        void ApplyAndMark(EndpointBuilder endpoint)
        {
            var before = endpoint.Metadata.Count;
            convention(endpoint);
            endpoint.Metadata.Add(new Mark(this, [.. endpoint.Metadata.Skip(before)]));
        }
    }

    private sealed record Mark(ChosenRoutes Chosen, object[] Added);
}
