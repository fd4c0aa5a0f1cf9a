using System.Collections;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;
using RedisLocking.AspNetCore.Frameworks;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Builds the endpoints of minimal APIs and route groups at startup, so that the startup checks and routing can share them. It also adds
/// <see cref="MinimalApiFilter"/>, which checks the bound arguments, to the locked and idempotent endpoints that need it.
/// </summary>
/// <remarks>ASP.NET Core doesn't cache these endpoints. Each read of the original source runs the application's conventions and filter factories.</remarks>
internal sealed class PrebuiltEndpointDataSource : EndpointDataSource
{
    private const BindingFlags PrivateInstance = BindingFlags.Instance | BindingFlags.NonPublic;

    // The type names are constants, so that the trimmer preserves the fields.
    private const string Routing = "Microsoft.AspNetCore.Routing";

    private static readonly FieldInfo? GroupField =
        Type.GetType($"{Routing}.RouteGroupBuilder+GroupEndpointDataSource, {Routing}")?.GetField("_routeGroupBuilder", PrivateInstance);

    private static readonly FieldInfo? RoutesField = Type.GetType($"{Routing}.RouteEndpointDataSource, {Routing}")?.GetField("_routeEntries", PrivateInstance);

    private readonly EndpointDataSource _source;
    private readonly IServiceProvider _services;
    private readonly IChangeToken _changesSinceStartup;
    private readonly int _routesAtStartup;
    private bool _wasRead;

    public PrebuiltEndpointDataSource(EndpointDataSource source, IServiceProvider services)
    {
        _source = source;
        _services = services;
        _changesSinceStartup = source.GetChangeToken();
        _routesAtStartup = CountRoutes(source);
        StartupEndpoints = Build();
    }

    /// <summary>Gets a value indicating whether a route that is mapped after startup can be detected. If not, every read builds the endpoints.</summary>
    private static bool CanCountRoutes =>
        typeof(IEndpointRouteBuilder).IsAssignableFrom(GroupField?.FieldType) && typeof(ICollection).IsAssignableFrom(RoutesField?.FieldType);

    public IReadOnlyList<Endpoint> StartupEndpoints { get; }

    /// <summary>Gets a value indicating whether the source is known not to have changed since <see cref="StartupEndpoints"/> were built.</summary>
    public bool IsUpToDate => CanCountRoutes && !_changesSinceStartup.HasChanged && CountRoutes(_source) == _routesAtStartup;

    /// <summary>Gets <see cref="StartupEndpoints"/> on the first read, if they're up to date. Other reads build the endpoints again.</summary>
    public override IReadOnlyList<Endpoint> Endpoints
    {
        get
        {
            var wasRead = Interlocked.Exchange(ref _wasRead, true);
            return !wasRead && IsUpToDate ? StartupEndpoints : Build();
        }
    }

    /// <summary>Determines whether this is ASP.NET Core's internal source for minimal APIs or for a group. Other sources cache their endpoints.</summary>
    public static bool CanWrap(EndpointDataSource source) => source.GetType() is { IsVisible: false } type && type.Assembly == typeof(RouteEndpoint).Assembly;

    public override IChangeToken GetChangeToken() => _source.GetChangeToken();

    // An application can map a route between startup and the first request. No change token signals that, and no public member exposes it, so the
    // routes are counted through reflection.
    private static int CountRoutes(EndpointDataSource source)
    {
        if (ReadField(GroupField) is IEndpointRouteBuilder group)
            return group.DataSources.Sum(static nestedSource => 1 + CountRoutes(nestedSource));
        return ReadField(RoutesField) is ICollection routes ? routes.Count : 0;

        object? ReadField(FieldInfo? field) => field?.DeclaringType == source.GetType() ? field.GetValue(source) : null;
    }

    private IReadOnlyList<Endpoint> Build()
    {
        var endpoints = Build(extraHandlers: []);

        // RequireLock adds the filter itself. A lock that is added with WithMetadata is visible only after the endpoint is built, when a filter can no
        // longer be added. If there are such endpoints, build all endpoints again, and add the filter to those handlers too.
        var missedHandlers = endpoints
            .Where(endpoint => MinimalApiFilter.IsMissingFrom(endpoint, _services))
            .Select(static endpoint => endpoint.Metadata.GetRequiredMetadata<MethodInfo>())
            .ToHashSet();
        return missedHandlers.Count == 0 ? endpoints : Build(missedHandlers);
    }

    // Only a convention can add an endpoint filter, and a data source accepts additional conventions only as part of a route group. The endpoints are
    // therefore built as a group, whose null prefix leaves the route patterns unchanged.
    private IReadOnlyList<Endpoint> Build(HashSet<MethodInfo> extraHandlers)
    {
        return _source.GetGroupedEndpoints(new RouteGroupContext { Prefix = null!, Conventions = [AddFilterIfNeeded], ApplicationServices = _services });

        void AddFilterIfNeeded(EndpointBuilder endpoint)
        {
            var handler = endpoint.Metadata.OfType<MethodInfo>().FirstOrDefault();
            if (handler is null)
                return;

            var hasAttribute = handler.IsDefined(typeof(LockedAttribute)) || handler.IsDefined(typeof(IdempotentAttribute));
            if (hasAttribute || extraHandlers.Contains(handler))
                MinimalApiFilter.AddTo(endpoint);
        }
    }
}
