using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Frameworks;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Builds the application's endpoints at startup and passes them to routing, so that the startup checks don't cause a second build.</summary>
/// <remarks>
/// The routing middleware copies the data sources of its route builder when it's constructed. The sources are therefore replaced only while the
/// pipeline is built. A pipeline branch with a separate <c>UseRouting</c> call has its own route builder, which can't be reached.
/// </remarks>
internal sealed class ApplicationEndpoints(IServiceProvider services)
{
    private readonly List<(IList<EndpointDataSource> Sources, int Index, EndpointDataSource Original)> _replaced = [];

    // The endpoints that were built at startup for a pipeline branch. Routing builds separate instances of them.
    private readonly HashSet<Endpoint> _branchCopies = [];

    private readonly Dictionary<EndpointDataSource, PrebuiltEndpointDataSource> _prebuilt = [];
    private List<EndpointDataSource> _startupSources = [];

    // Equivalent to the application's composite source, except that it reuses the prebuilt endpoints. Disposing it would dispose the application's sources.
    private EndpointDataSource? _startupComposite;

    /// <summary>Gets the endpoints of all sources. Empty until <see cref="Build"/> is called.</summary>
    public List<Endpoint> Endpoints { get; } = [];

    /// <summary>Gets the data sources of all route builders. Reading the endpoints of the composite source would build them again.</summary>
    public List<EndpointDataSource> GetSources() => services.GetService<EndpointDataSource>() switch
    {
        CompositeEndpointDataSource composite => [.. composite.DataSources],
        { } source => [source],
        null => [],
    };

    /// <summary>Builds the endpoints. This method must run after all endpoints are mapped, and before the routing middleware is constructed.</summary>
    public void Build(IApplicationBuilder app)
    {
        // Routing gets all change tokens before it reads any endpoint, so do the same here. The order matters, because MVC builds its endpoints in
        // both calls and keeps only the last endpoint filters of an action.
        var sources = GetSources();
        foreach (var source in sources)
            _ = source.GetChangeToken();

        var routeBuilder = app.Properties.Values.OfType<IEndpointRouteBuilder>().FirstOrDefault();
        var routedSources = routeBuilder?.DataSources as IList<EndpointDataSource> ?? [];
        foreach (var source in sources)
            Endpoints.AddRange(BuildEndpoints(source, routedSources));

        _startupSources = sources;
        _startupComposite = new CompositeEndpointDataSource(sources.ConvertAll(ReusePrebuiltEndpoints));
    }

    /// <summary>Gets the current endpoints, in the order of the composite source. Minimal APIs are built again only if they changed after startup.</summary>
    public IReadOnlyList<Endpoint> GetCurrentEndpoints()
    {
        var isUpToDate = GetSources().SequenceEqual(_startupSources) && _prebuilt.Values.All(static source => source.IsUpToDate);
        var composite = isUpToDate ? _startupComposite : services.GetService<EndpointDataSource>();
        return composite?.Endpoints ?? [];
    }

    /// <summary>Restores the original data sources. This method must run after the routing middleware is constructed.</summary>
    public void RestoreSources()
    {
        foreach (var (sources, index, original) in _replaced)
            sources[index] = original;
        _replaced.Clear();
    }

    /// <summary>Finds the endpoint that runs the same handler with <see cref="MinimalApiFilter"/>. Returns null unless there's exactly one.</summary>
    public Endpoint? FindWithFilter(Endpoint endpoint)
    {
        if (MinimalApiFilter.Find(endpoint) is not null && !_branchCopies.Contains(endpoint))
            return endpoint;

        // In a branch, routing builds the endpoint without the filter, so its requests run the copy that was built at startup.
        var copies = Endpoints.FindAll(candidate => HaveSameHandlerAndRoute(candidate, endpoint));
        return copies is [var copy] && MinimalApiFilter.Find(copy) is not null ? copy : null;
    }

    private static bool HaveSameHandlerAndRoute(Endpoint first, Endpoint second) =>
        first.Metadata.GetMetadata<MethodInfo>() is { } handler
        && handler == second.Metadata.GetMetadata<MethodInfo>()
        && (first as RouteEndpoint)?.RoutePattern.RawText == (second as RouteEndpoint)?.RoutePattern.RawText
        && GetHttpMethods(first).SequenceEqual(GetHttpMethods(second), StringComparer.Ordinal);

    private static IReadOnlyList<string> GetHttpMethods(Endpoint endpoint) => endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [];

    private EndpointDataSource ReusePrebuiltEndpoints(EndpointDataSource source) =>
        _prebuilt.TryGetValue(source, out var prebuilt) ? new DefaultEndpointDataSource(prebuilt.StartupEndpoints) : source;

    private IReadOnlyList<Endpoint> BuildEndpoints(EndpointDataSource source, IList<EndpointDataSource> routedSources)
    {
        if (PrebuiltEndpointDataSource.CanWrap(source))
            return PrebuildAndReplace(source, routedSources);

        // The sources of a nested composite can't be replaced, so they're treated like a branch. That builds them again, so it's done only if necessary.
        if (source is CompositeEndpointDataSource composite && composite.Endpoints.Any(endpoint => MinimalApiFilter.IsMissingFrom(endpoint, services)))
            return [.. composite.DataSources.SelectMany(nested => BuildEndpoints(nested, routedSources))];

        return source.Endpoints;
    }

    private IReadOnlyList<Endpoint> PrebuildAndReplace(EndpointDataSource source, IList<EndpointDataSource> routedSources)
    {
        var prebuilt = new PrebuiltEndpointDataSource(source, services);
        _prebuilt[source] = prebuilt;
        var index = routedSources.IndexOf(source);
        if (index >= 0)
        {
            routedSources[index] = prebuilt;
            _replaced.Add((routedSources, index, source));
        }
        else
        {
            _branchCopies.UnionWith(prebuilt.StartupEndpoints);
        }

        return prebuilt.StartupEndpoints;
    }
}
