using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Formatters;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using MinimalJsonOptions = Microsoft.AspNetCore.Http.Json.JsonOptions;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Determines where and how the handler of an endpoint receives the value of a placeholder.</summary>
internal sealed class EndpointBindings(Endpoint endpoint, IServiceProvider services)
{
    private static readonly string[] MvcSources = ["form", "route", "query"];

    private readonly HandlerInput[] _inputs = GetInputs(endpoint, services);

    /// <summary>Gets the JSON options that the endpoint uses for model binding.</summary>
    public JsonSerializerOptions Json
    {
        get
        {
            if (IsMvc)
                return GetOptions<JsonOptions>().JsonSerializerOptions;

            var fastEndpointsOptions = IsFastEndpoint ? FastEndpoint.FindJsonOptions(services) : null;
            return fastEndpointsOptions ?? MinimalJson;
        }
    }

    /// <summary>Gets the request class whose properties the placeholders refer to, or null if they refer to values of the HTTP request.</summary>
    /// <exception cref="FormatException">The bound instance of that class isn't accessible.</exception>
    public Type? LockedClass
    {
        get
        {
            if (endpoint.Metadata.GetMetadata<RequestClassLockMetadata>() is not { Request: var request })
                return null;
            if (endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is null)
                throw new FormatException($"The properties of {request.Name} cannot be read here. Put [Locked] on the endpoint class instead.");
            return request;
        }
    }

    /// <summary>Gets the route pattern. Null for the target of a fallback or dynamic route, and for an action that's routed by <c>UseMvc</c>.</summary>
    public RoutePattern? Route { get; } = (endpoint as RouteEndpoint)?.RoutePattern;

    public bool IsMvc { get; } = endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null;

    /// <summary>Gets a value indicating whether MVC filters run after the values are first read, and before they're checked.</summary>
    public bool IsCheckedAfterMvcFilters => IsMvc && endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is not null;

    public LockingOptions Locking => GetOptions<LockingOptions>();

    private bool IsFastEndpoint => FastEndpoint.Find(endpoint) is not null;

    private JsonSerializerOptions MinimalJson => GetOptions<MinimalJsonOptions>().SerializerOptions;

    /// <summary>Determines whether the route or an input of the handler might contain the value of the placeholder.</summary>
    /// <remarks>A placeholder with another explicit source, such as the query string, a header, or a claim, is valid even if only the lock reads it.</remarks>
    public bool MayProvide(LockPlaceholder placeholder) => placeholder.Source switch
    {
        // A plain RequestDelegate, such as one that a framework maps in a locked group, has no declared inputs to compare.
        _ when !IsMvc && _inputs.Length == 0 && endpoint.Metadata.GetMetadata<MethodInfo>()?.GetParameters() is not [] => true,
        null => LockedClass is not null || MayBeInRoute(placeholder.Path) || HasInput("route", placeholder.Path) || HasInput("query", placeholder.Path),
        "form" => HasInput("form", placeholder.Path),
        "body" => _inputs.Any(static input => input.Source is "body") && FindInBody(placeholder.Path).Binding != Binding.NotInModel,
        _ => true,
    };

    /// <summary>Determines whether the route might have the value. That's always the case if the route is unknown until a request arrives.</summary>
    public bool IsInRoute(string name) => Route is null || Route.GetParameter(name) is not null || Route.RequiredValues.ContainsKey(name);

    /// <summary>Determines how the handler receives the value at a path in the JSON body.</summary>
    public HandlerValue FindInBody(string path)
    {
        if (Array.Find(_inputs, static input => input is { Source: "body", HasCustomBinder: false }) is not { } body)
            return HandlerValue.Unknown;

        var isOtherSerializer = IsMvc && !GetOptions<MvcOptions>().InputFormatters.OfType<SystemTextJsonInputFormatter>().Any();
        var found = new JsonBindings(Json, isOtherSerializer).Find(body, path);
        if (!IsFastEndpoint || found.Binding == Binding.NotInModel)
            return found;

        // The predicted value is also part of stored idempotency keys, so it must not change. The FastEndpoints converters therefore apply only to
        // the bound value.
        var accepted = new HandlerInput("", endpoint.Metadata.GetMetadata<IAcceptsMetadata>()?.RequestType ?? typeof(object), "body");
        var prediction = new JsonBindings(MinimalJson, isOtherSerializer: false).Find(accepted, path).Binding;
        return found with { Binding = prediction == Binding.NotInModel ? null : prediction };
    }

    /// <summary>Determines how the handler receives a route, query, header, or form value.</summary>
    /// <param name="key">The name of the value.</param>
    /// <param name="sources">The sources that the placeholder reads, in order.</param>
    public HandlerValue Find(string key, params string[] sources)
    {
        var matches = sources
            .SelectMany(source => _inputs.Select(input => input.Find(source, key)))
            .OfType<(HandlerInput Input, string[] Keys)>()
            .ToList();
        BoundInput[] bound =
        [
            .. from match in matches
               where match.Input.Read is not null
               let binding = Binding.Create(GetValueType(match.Input), FindParser(GetValueType(match.Input)))
               where binding is not null
               orderby match.Keys.Length
               select new BoundInput(match.Input, binding, match.Keys),
        ];

        matches.RemoveAll(static match => match.Input.HasCustomBinder);
        if (matches.Count == 0)
            return new HandlerValue(sources.Contains("route") ? FindByConstraint(key) : null, Locations: [], bound);

        // If a parameter has the name, a model property with that name is an unrelated value. Only a parameter has a single key.
        if (matches.Exists(static match => match.Keys is [_]))
            matches.RemoveAll(static match => match.Keys is not [_]);

        // The handlers of a page can declare different types. Prefer one that parses the value.
        var found = matches.ConvertAll(match => Predict(match.Input, match.Keys));
        return (found.Find(static candidate => candidate.Binding is { HasParser: true }) ?? found[0]) with { Bound = bound };
    }

    private static HandlerInput[] GetInputs(Endpoint endpoint, IServiceProvider services)
    {
        var inputs = HandlerInputs.Find(endpoint, services);
        if (endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is not null)
            return [.. inputs];

        // Without the check after model binding, the bound values can't be read.
        return [.. inputs.Select(static input => input with { Read = null })];
    }

    private bool HasInput(string source, string key) => _inputs.Any(input => input.Find(source, key) is not null);

    // With UseMvc, the route of an action is known only if it's an attribute route.
    private bool MayBeInRoute(string name)
    {
        if (Route is not null || endpoint.Metadata.GetMetadata<ActionDescriptor>() is not { AttributeRouteInfo.Template: { } template } action)
            return IsInRoute(name);

        return action.RouteValues.ContainsKey(name)
            || template.Replace("*", "", StringComparison.Ordinal).Contains('{' + name, StringComparison.OrdinalIgnoreCase);
    }

    private static Type GetValueType(HandlerInput input) => Nullable.GetUnderlyingType(input.Type) ?? input.Type;

    private static Type? GetValueType(string? constraint) => constraint?.Split('(')[0].ToUpperInvariant() switch
    {
        "INT" or "LONG" or "MIN" or "MAX" or "RANGE" => typeof(long),
        "DECIMAL" => typeof(decimal),
        "DOUBLE" or "FLOAT" => typeof(double),
        "GUID" => typeof(Guid),
        "BOOL" => typeof(bool),
        "DATETIME" => typeof(DateTime),
        "ALPHA" or "REGEX" => typeof(string),
        _ => null,
    };

    private Func<RawValue, object?>? FindParser(Type type) => IsMvc ? TextParsers.FindForMvc(type) : TextParsers.Find(type);

    private static Binding? CreateTextBinding(Type type, Func<RawValue, object?>? parser)
    {
        if (type == typeof(string))
            return Binding.Verbatim;
        return parser is null ? null : Binding.Create(type, parser);
    }

    private HandlerValue Predict(HandlerInput input, string[] keys)
    {
        var binding = CreateTextBinding(GetValueType(input), FindParser(GetValueType(input)));
        if (!IsMvc)
            return new(binding, input.Source is "query" ? [new ValueLocation("query", keys[^1])] : [], Bound: []);

        var locations = from key in input.Source is "header" ? [] : keys
                        from source in input.Source is { } only ? [only] : MvcSources
                        select new ValueLocation(source, key);
        return new(HasCustomBinder(input.Type) ? null : binding, [.. locations], Bound: []);
    }

    private bool HasCustomBinder(Type type)
    {
        var context = new ModelBinderFactoryContext { Metadata = services.GetRequiredService<IModelMetadataProvider>().GetMetadataForType(type) };
        try
        {
            return services.GetRequiredService<IModelBinderFactory>().CreateBinder(context).GetType().Assembly != typeof(ModelBinderFactory).Assembly;
        }
        catch (InvalidOperationException)
        {
            return true;
        }
    }

    private Binding? FindByConstraint(string name)
    {
        if (Route?.RequiredValues.ContainsKey(name) is true)
            return Binding.Verbatim;

        var type = Route?.GetParameter(name)?.ParameterPolicies
            .Select(static policy => GetValueType(policy.Content))
            .OfType<Type>()
            .FirstOrDefault();
        return type is null ? null : CreateTextBinding(type, TextParsers.Find(type));
    }

    private T GetOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>()
        where T : class => services.GetRequiredService<IOptions<T>>().Value;
}

/// <summary>Describes how a handler receives the value of a placeholder.</summary>
/// <param name="Binding">Predicts the value before model binding. Null if its parser is unknown.</param>
/// <param name="Locations">The locations that model binding searches, in order. Empty if they're the same as the placeholder's.</param>
/// <param name="Bound">The inputs that contain the value after model binding, with parameters first. Empty if they aren't accessible.</param>
internal sealed record HandlerValue(Binding? Binding, ValueLocation[] Locations, BoundInput[] Bound)
{
    public static readonly HandlerValue Unknown = new(Binding: null, Locations: [], Bound: []);
}
