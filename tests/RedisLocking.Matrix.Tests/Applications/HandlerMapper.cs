using System.Buffers;
using System.IO.Pipelines;
using System.Reflection;
using FastEndpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using RedisLocking.Matrix.Tests.Cells;
using RedisLocking.Matrix.Tests.Handlers;

namespace RedisLocking.Matrix.Tests.Applications;

/// <summary>Maps the handlers of an application. If <paramref name="usesLocking"/> is false, it omits only the RedisLocking calls.</summary>
internal sealed class HandlerMapper(Plan plan, Assembly handlers, CallCounts calls, bool usesLocking)
{
    private const string ConventionalRoute = "{controller}/{action}/{itemId?}";

    // FastEndpoints stores its configuration in static fields, so only one FastEndpoints application can exist at a time.
    private static readonly AsyncLocal<HandlerMapper> CurrentFastEndpointsMapping = new();

    private readonly ApplicationCell _application = plan.Application;

    public void Apply(WebApplication app)
    {
        app.Use(ReceiveWholeBodyAsync);
        app.UseRequestDecompression();
        if (_application.Hosting is Hosting.Blazor)
            app.UseAntiforgery();
        if (usesLocking && _application.Pipeline is Pipeline.UseLocking)
            app.UseLocking();
        if (_application.HasOpenApi)
            app.MapOpenApi();

        if (_application.UsesMvcRouter)
            app.UseMvc(AddMvcRoutes);
        else
            MapEndpoints(app);
    }

    // Even without RedisLocking, an MVC result sees the action's AsyncLocal values only if model binding completes synchronously.
    // That must not depend on how quickly the body arrives. The new stream isn't seekable, like the body of a server.
    private static async Task ReceiveWholeBodyAsync(HttpContext context, RequestDelegate next)
    {
        using var received = new MemoryStream();
        await context.Request.Body.CopyToAsync(received, context.RequestAborted);
        context.Request.Body = PipeReader.Create(new ReadOnlySequence<byte>(received.ToArray())).AsStream();
        await next(context);
    }

    private void AddMvcRoutes(IRouteBuilder routes)
    {
        if (_application.HasConventionalRoutes)
            routes.MapRoute("first", ConventionalRoute);
        if (_application is { HasConventionalRoutes: true, HasTwoRoutes: true })
            routes.MapRoute("second", $"again/{ConventionalRoute}");
    }

    private void MapEndpoints(IEndpointRouteBuilder root)
    {
        MapUnrelatedEndpoint(root);
        var parent = MapGroups(root);

        var first = MapHandlers(parent, prefix: "");
        if (first is not null)
            AddConventionAndFilter(first);

        if (_application.Routing is Routing.TwoRoutesOfTwoBuilders)
        {
            AttachToBuilder(first, Entrance.FirstRoute);
            var second = MapHandlers(parent, prefix: "/again");
            AttachToBuilder(second, Entrance.SecondRoute);
        }
        else
        {
            AttachToBuilder(first, _application.HasTwoRoutes ? [Entrance.FirstRoute, Entrance.SecondRoute] : [Entrance.FirstRoute]);
        }
    }

    // A lock on one minimal API must not affect the other endpoints, whatever their framework.
    private void MapUnrelatedEndpoint(IEndpointRouteBuilder root)
    {
        var unrelated = root.MapPost("/unrelated/{id}", (int id) => id);
        AddConventionAndFilter(unrelated);
        if (usesLocking)
            unrelated.RequireLock("unrelated:{id}");
    }

    /// <summary>Maps the groups that contain the handlers. Returns the innermost group, or <paramref name="root"/> if the application has none.</summary>
    private IEndpointRouteBuilder MapGroups(IEndpointRouteBuilder root)
    {
        var isNested = _application.Routing is Routing.NestedGroups;
        var locksGroup = _application.Attachment is Attachment.RequireLockOnGroup;
        if (!isNested && !locksGroup)
            return root;

        var outer = root.MapGroup(isNested ? "/outer" : "");
        if (usesLocking && locksGroup)
            outer.RequireLock(plan.Endpoints[0].Lock);
        return isNested ? outer.MapGroup("/inner") : outer;
    }

    /// <summary>Maps the handlers, and returns the builder that applies to all of them, or null if the application needs none.</summary>
    private IEndpointConventionBuilder? MapHandlers(IEndpointRouteBuilder parent, string prefix)
    {
        if (_application.HasConventionalRoutes)
            return parent.MapControllerRoute($"route{prefix}", $"{prefix}/{ConventionalRoute}");

        var needsGroup = prefix.Length > 0 || (_application.UsesForRoute && _application.Hosting is Hosting.MinimalApi or Hosting.FastEndpoints);
        var group = needsGroup ? parent.MapGroup(prefix) : null;
        var target = group ?? parent;
        switch (_application.Hosting)
        {
            case Hosting.MinimalApi:
                MapMinimalHandlers(target);
                return group;
            case Hosting.FastEndpoints:
                CurrentFastEndpointsMapping.Value = this;
                target.MapFastEndpoints(ConfigureFastEndpoints);
                return group;
            case Hosting.Blazor:
                return target.MapRazorComponents<BlazorRoot>().AddAdditionalAssemblies(handlers);
            default:
                return _application.HasPages ? target.MapRazorPages() : target.MapControllers();
        }
    }

    private void MapMinimalHandlers(IEndpointRouteBuilder target)
    {
        string[] prefixes = _application.Routing is Routing.TwoRoutesOfOneBuilder ? ["", "/again"] : [""];
        foreach (var endpoint in plan.Endpoints)
        {
            var type = handlers.GetType(endpoint.Name, throwOnError: true)!;
            var map = type.GetMethod("Map")!.CreateDelegate<Func<IEndpointRouteBuilder, string, RouteHandlerBuilder>>();
            foreach (var prefix in prefixes)
            {
                var builder = map(target, endpoint.GetRoutePattern(prefix)).DisableAntiforgery();
                AddConventionAndFilter(builder);
                AttachToEndpoint(builder, type);
            }
        }
    }

    private void AddConventionAndFilter(IEndpointConventionBuilder builder)
    {
        builder.Add(endpoint => calls.Record($"convention of {(endpoint as RouteEndpointBuilder)?.RoutePattern.RawText}"));
        if (_application.Filtering is Filtering.NoFilter or Filtering.AsyncValidator)
            return;

        builder.AddEndpointFilterFactory((_, next) =>
        {
            calls.Record("filter factory");
            if (_application.Filtering is Filtering.EmptyFactory)
                return next;

            return invocation =>
            {
                Probe.RecordFilterCall(invocation.HttpContext);
                return next(invocation);
            };
        });
    }

    private static void ConfigureFastEndpoints(Config config)
    {
        config.Endpoints.Configurator = endpoint =>
            endpoint.Options(builder => CurrentFastEndpointsMapping.Value!.AttachToEndpoint(builder, endpoint.EndpointType));

        // The serializer options are static and become read-only on first use, so only the first application configures them.
        var isSerializerConfigured = config.Serializer.Options.AllowTrailingCommas;
        if (!isSerializerConfigured)
            Frameworks.Configure(config.Serializer.Options, Binding.AllJsonSettings);
    }

    private void AttachToEndpoint(RouteHandlerBuilder builder, Type type)
    {
        if (usesLocking && _application.Attachment is Attachment.WithLockAttributesOf or Attachment.OnRequestClass)
            builder.WithLockAttributesOf(type);
        if (usesLocking && _application.Attachment is Attachment.RequireLockOnBuilder)
            builder.RequireLock(plan.Endpoints.Single(endpoint => endpoint.Name == type.Name).Lock);
    }

    private void AttachToBuilder(IEndpointConventionBuilder? builder, params Entrance[] entrances)
    {
        if (usesLocking && _application is { Attachment: Attachment.RequireLockOnBuilder, SharesTemplate: true })
            builder!.RequireLock(plan.Endpoints[0].Lock);

        var locksBothRoutes = _application.Attachment is Attachment.ForBothRoutes;
        var lockedEntrances = entrances.Where(entrance => entrance is Entrance.FirstRoute || locksBothRoutes).ToList();
        if (usesLocking && _application.UsesForRoute && lockedEntrances.Count > 0)
        {
            foreach (var endpoint in plan.Endpoints)
                builder!.ForRoute([.. lockedEntrances.Select(endpoint.GetFullRoute)]).RequireLock(endpoint.Lock);
        }
    }
}
