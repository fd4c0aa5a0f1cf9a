using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Shows a locked request the arguments of its minimal API.</summary>
/// <remarks>
/// Only a convention can add an endpoint filter, and an attribute is none. So the sources build their endpoints once more, as they would
/// for a group that has our filter. Requests then run the delegate of that copy.
/// </remarks>
internal sealed class MinimalArguments(IServiceProvider services)
{
    private readonly Lock _gate = new();
    private IReadOnlyList<Endpoint>? _mapped;
    private ILookup<Identity?, Endpoint>? _copies;

    /// <summary>Returns the same endpoint if it has no value to check, or if its copy cannot be told from that of another one.</summary>
    public Endpoint Show(Endpoint endpoint)
    {
        if (!HasValueToCheck(endpoint)
            || Identity.Of(endpoint) is not { } identity
            || FindCopies(identity) is not [{ RequestDelegate: { } filtered } copy]
            || copy.Metadata.GetMetadata<ShowsArguments>() is not { } shows)
        {
            return endpoint;
        }

        // With a filter, ASP.NET Core skips the handler if the status is an error already, as it is for an error page.
        return endpoint.With(context => context.Response.StatusCode < StatusCodes.Status400BadRequest ? filtered(context) : RunUnfilteredAsync(context), shows);

        async Task RunUnfilteredAsync(HttpContext context)
        {
            var answer = await StopAsync(context, arguments: default).ConfigureAwait(false);
            await (answer?.ExecuteAsync(context) ?? endpoint.RequestDelegate!(context)).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the answer if the handler must not run.</summary>
    private static async ValueTask<IResult?> StopAsync(HttpContext context, BoundArguments arguments) =>
        await LockedRequest.CheckAsync(context, arguments).ConfigureAwait(false)
        ?? (await HandlerStart.BeginAsync(context).ConfigureAwait(false) ? null : Results.Empty);

    // Other sources keep their endpoints, so their conventions do not expect to run again.
    private static IEnumerable<Endpoint> Copy(EndpointDataSource source, RouteGroupContext group)
    {
        try
        {
            return source is CompositeEndpointDataSource all ? [.. all.DataSources.SelectMany(part => Copy(part, group))]
                : source.GetType().Assembly == typeof(RouteEndpoint).Assembly ? source.GetGroupedEndpoints(group)
                : [];
        }
        catch (NotSupportedException)
        {
            return []; // The source has an endpoint without a route.
        }
    }

    private bool HasValueToCheck(Endpoint endpoint)
    {
        try
        {
            return services.GetService<EndpointLocks>()?.Find(endpoint.With(run: null, new ShowsArguments())) is { Names.IsChecked: true };
        }
        catch (InvalidOperationException)
        {
            return false; // The lock is wrong, which is reported elsewhere.
        }
    }

    private Endpoint[] FindCopies(Identity identity)
    {
        lock (_gate)
        {
            if (services.GetService<EndpointDataSource>() is { } source && source.Endpoints != _mapped)
            {
                var group = new RouteGroupContext { Prefix = RoutePatternFactory.Parse(""), Conventions = [AddFilter], ApplicationServices = services };
                _mapped = source.Endpoints;
                var unique = _mapped.GroupBy(Identity.Of).Where(static alike => alike.Key is not null && alike.Count() == 1).Select(static alike => alike.Key);
                _copies = Copy(source, group).Join(unique, Identity.Of, static one => one, static (copy, _) => copy).ToLookup(Identity.Of);
            }

            return [.. _copies?[identity] ?? []];
        }
    }

    // The attributes are not there yet when a group's convention runs, but they are when its filter is created.
    private void AddFilter(EndpointBuilder endpoint) => endpoint.FilterFactories.Add((handler, next) =>
    {
        if (EffectiveLock.Of([.. endpoint.Metadata]) is null || !endpoint.Metadata.Contains(handler.MethodInfo))
            return next;

        endpoint.Metadata.Add(new ShowsArguments());
        var declared = endpoint.FilterFactories.Count == 1 ? FindContract(handler.MethodInfo.ReturnType) : null;
        return async invocation =>
        {
            // After a failure to bind, the filters still run, but the handler does not.
            var context = invocation.HttpContext;
            if (context.Response.StatusCode < StatusCodes.Status400BadRequest
                && await StopAsync(context, new BoundArguments { ByPosition = invocation.Arguments }).ConfigureAwait(false) is { } answer)
            {
                return answer;
            }

            // With a filter, ASP.NET Core writes a result as an object. That would change the JSON of a type that has a polymorphic base.
            var result = await next(invocation).ConfigureAwait(false);
            if (result is null or IResult || declared is null || (result.GetType() != declared.Type && declared.PolymorphismOptions is null))
                return result;
            await context.Response.WriteAsJsonAsync(result, declared).ConfigureAwait(false);
            return Results.Empty;
        };
    });

    private JsonTypeInfo? FindContract(Type returned)
    {
        var isAwaited = returned.IsGenericType && returned.GetGenericTypeDefinition() is var kind && (kind == typeof(Task<>) || kind == typeof(ValueTask<>));
        var type = isAwaited ? returned.GenericTypeArguments[0] : returned;
        var isJson = !type.IsAssignableTo(typeof(IResult)) && (type.IsGenericType || type.Assembly != typeof(object).Assembly);
        return isJson && services.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions.TryGetTypeInfo(type, out var contract) ? contract : null;
    }

    private sealed record Identity(MethodInfo Handler, string? Route, string Methods)
    {
        public static Identity? Of(Endpoint endpoint) => endpoint is RouteEndpoint routed && endpoint.Metadata.GetMetadata<MethodInfo>() is { } handler
            ? new(handler, routed.RoutePattern.RawText?.Trim('/'), string.Join(' ', endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []))
            : null;
    }
}
