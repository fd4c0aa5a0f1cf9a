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
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Requests.Policies;
using MinimalJsonOptions = Microsoft.AspNetCore.Http.Json.JsonOptions;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Determines where and how the handler of an endpoint receives the value of a lock template placeholder.</summary>
/// <remarks>
/// Locks are first acquired before model binding, so the value that the handler will receive is predicted from the raw request. Where possible, the
/// prediction is checked against the bound value afterward. An input is a parameter or property that model binding populates.
/// </remarks>
internal sealed class EndpointBindings(Endpoint endpoint, IServiceProvider services)
{
    private static readonly string[] MvcSources = ["form", "route", "query"];

    private readonly HandlerInput[] _inputs = GetInputs(endpoint, services);

    public ILoggerFactory? LoggerFactory => services.GetService<ILoggerFactory>();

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
            {
                throw new FormatException(
                    $"The properties of {request.Name} cannot be read here. Put [Locked] on the endpoint class instead. "
                    + "For a value in the JSON body, add the source to its placeholder, as in {body:Id}.");
            }

            return request;
        }
    }

    /// <summary>Gets the route pattern. Null for the target of a fallback or dynamic route, and for an action that's routed by <c>UseMvc</c>.</summary>
    public RoutePattern? Route { get; } = (endpoint as RouteEndpoint)?.RoutePattern;

    /// <summary>Gets a value indicating whether the endpoint serves no locked HTTP method, so that it doesn't have to provide any value.</summary>
    public bool IsExcluded { get; init; }

    /// <summary>Gets a value indicating whether the placeholders produce an idempotency key instead of a lock name.</summary>
    public bool IsForKey { get; init; }

    public bool IsMvc { get; } = endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null;

    /// <summary>Gets a value indicating whether MVC filters run after the values are first read, and before they're checked.</summary>
    public bool IsCheckedAfterMvcFilters => IsMvc && endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is not null;

    public LockingOptions LockingOptions => GetOptions<LockingOptions>();

    private bool IsFastEndpoint => FastEndpoint.Find(endpoint) is not null;

    private bool IsOtherSerializer => IsMvc && !GetOptions<MvcOptions>().InputFormatters.OfType<SystemTextJsonInputFormatter>().Any();

    private HandlerInput? Body => Array.Find(_inputs, static input => input is { Source: "body", HasCustomBinder: false });

    private JsonSerializerOptions MinimalJson => GetOptions<MinimalJsonOptions>().SerializerOptions;

    // The inputs of a plain RequestDelegate, such as one that a framework maps in a locked group, are unknown. In contrast, a handler method without
    // parameters is known to have no inputs.
    private bool HasUnknownInputs => !IsMvc && _inputs.Length == 0 && endpoint.Metadata.GetMetadata<MethodInfo>()?.GetParameters() is not [];

    /// <summary>Determines whether the route or an input of the handler might contain the value of the placeholder.</summary>
    /// <remarks>
    /// A placeholder with an explicit source other than the form or the body, such as a header or a claim, is accepted even if the handler doesn't read it.
    /// </remarks>
    public bool MayProvide(LockPlaceholder placeholder)
    {
        if (HasUnknownInputs)
            return true;

        var path = placeholder.Path;
        return placeholder.Source switch
        {
            null => LockedClass is not null || MayBeInRoute(path) || HasInput("route", path) || HasInput("query", path),
            "form" => HasInput("form", path),
            "body" => _inputs.Any(static input => input.Source is "body") && FindInBody(path).Binding != Binding.NotInModel,
            _ => true,
        };
    }

    /// <summary>Returns the value of the handler that an invalid placeholder probably refers to, or null if none is known.</summary>
    public PlaceholderCorrection? FindCorrection(LockPlaceholder placeholder) => placeholder.Source switch
    {
        null => PlaceholderCorrection.FindForEndpoint(placeholder.Path, GetParameterNames(), FindCorrectionInBody(placeholder.Path)),
        "body" => FindCorrectionInBody(placeholder.Path),
        _ => null,
    };

    /// <summary>Determines whether the route might have the value. That's always the case if the route is unknown until a request arrives.</summary>
    public bool IsInRoute(string name) => Route is null || Route.GetParameter(name) is not null || Route.RequiredValues.ContainsKey(name);

    /// <summary>Determines how the handler receives the value at a path in the JSON body.</summary>
    public HandlerValue FindInBody(string path)
    {
        if (Body is not { } body)
            return HandlerValue.Unknown;

        var found = new JsonBindings(Json, IsOtherSerializer).Find(body, path);
        if (!IsFastEndpoint || found.Binding == Binding.NotInModel)
            return KeepStoredKeys(found);

        // Predict the value with the minimal API options, and use the FastEndpoints converters only for the bound value. The predicted value is part of
        // idempotency keys that are already stored, so its format must not change.
        var acceptedType = endpoint.Metadata.GetMetadata<IAcceptsMetadata>()?.RequestType ?? typeof(object);
        var acceptedBody = new HandlerInput(Name: "", acceptedType, Source: "body");
        var prediction = new JsonBindings(MinimalJson, isOtherSerializer: false).Find(acceptedBody, path).Binding;
        return KeepStoredKeys(found with { Binding = prediction == Binding.NotInModel ? null : prediction });
    }

    /// <summary>Determines how the handler receives a route, query, header, or form value.</summary>
    /// <param name="key">The name of the value.</param>
    /// <param name="sources">The sources that the placeholder reads, in order.</param>
    public HandlerValue Find(string key, params string[] sources)
    {
        var matches = sources
            .SelectMany(source => _inputs.Select(input => input.Find(source, key)))
            .OfType<InputMatch>()
            .ToList();
        var boundInputs = CreateBoundInputs(matches);

        // The value that a custom binder produces can't be predicted.
        matches.RemoveAll(static match => match.Input.HasCustomBinder);
        if (matches.Count == 0)
            return new HandlerValue(sources.Contains("route") ? FindByConstraint(key) : null, Locations: [], boundInputs);

        // If a parameter has the name, a model property with that name is an unrelated value.
        if (matches.Exists(static match => match.IsParameter))
            matches.RemoveAll(static match => !match.IsParameter);

        // The handlers of a page can declare different types. Prefer one that parses the value.
        var predictions = matches.ConvertAll(match => Predict(match.Input, match.Keys));
        var preferred = predictions.Find(static prediction => prediction.Binding is { HasParser: true }) ?? predictions[0];
        return KeepStoredKeys(preferred with { Bound = boundInputs });
    }

    // Stored idempotency keys contain the value of a union as the client sent it. With another spelling, a retry wouldn't find its stored response.
    private HandlerValue KeepStoredKeys(HandlerValue value)
    {
        var dependsOnUnion = value.IsInUnion || value.Binding is { HasAlternatives: true };
        return IsForKey && dependsOnUnion ? value with { Binding = null } : value;
    }

    // Parameters have the fewest keys, so they're sorted before model properties.
    private BoundInput[] CreateBoundInputs(List<InputMatch> matches) =>
    [
        .. from match in matches
           where match.Input.Read is not null
           let type = GetValueType(match.Input)
           let binding = Binding.Create(type, FindParser(type))
           where binding is not null
           orderby match.Keys.Length
           select new BoundInput(match.Input, binding, match.Keys),
    ];

    private static HandlerInput[] GetInputs(Endpoint endpoint, IServiceProvider services)
    {
        var inputs = HandlerInputs.Find(endpoint, services);
        if (endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is not null)
            return [.. inputs];

        // Without the check after model binding, the bound values can't be read.
        return [.. inputs.Select(static input => input with { Read = null })];
    }

    private PlaceholderCorrection? FindCorrectionInBody(string path)
    {
        if (Body is not { } body)
            return null;

        var json = new JsonBindings(Json, IsOtherSerializer);
        var corrected = json.CorrectPath(body, PlaceholderCorrection.RemoveParameterName(path, body.Name)) ?? json.CorrectPath(body, path);
        return corrected is null ? null : new PlaceholderCorrection("body", corrected);
    }

    // An input without a binding, such as a model, isn't a single value.
    private string[] GetParameterNames()
    {
        var routeNames = Route?.Parameters.Select(static parameter => parameter.Name) ?? [];
        var queryNames = _inputs.Select(static input => input.Name).Where(name => Find(name, "query").Binding is not null);
        return [.. routeNames.Union(queryNames, StringComparer.OrdinalIgnoreCase)];
    }

    private bool HasInput(string source, string key) => _inputs.Any(input => input.Find(source, key) is not null);

    // With UseMvc, the route of an action is known only if it's an attribute route.
    private bool MayBeInRoute(string name)
    {
        if (Route is not null || endpoint.Metadata.GetMetadata<ActionDescriptor>() is not { AttributeRouteInfo.Template: { } template } action)
            return IsInRoute(name);

        // Matches the start of a parameter, such as {id}, {id:int}, or the catch-all {*id}.
        var withoutCatchAll = template.Replace("*", "", StringComparison.Ordinal);
        return action.RouteValues.ContainsKey(name) || withoutCatchAll.Contains('{' + name, StringComparison.OrdinalIgnoreCase);
    }

    private static Type GetValueType(HandlerInput input) => Nullable.GetUnderlyingType(input.Type) ?? input.Type;

    // Returns the type that a route constraint implies, such as long for "range(1,9)".
    private static Type? FindConstraintType(string? constraint) => constraint?.Split('(')[0].ToUpperInvariant() switch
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
        var type = GetValueType(input);
        var binding = CreateTextBinding(type, FindParser(type));
        if (IsMvc)
            return new HandlerValue(HasCustomBinder(input.Type) ? null : binding, GetMvcLocations(input, keys), Bound: []);

        ValueLocation[] locations = input.Source is "query" ? [new ValueLocation("query", keys[^1])] : [];
        return new HandlerValue(binding, locations, Bound: []);
    }

    private static ValueLocation[] GetMvcLocations(HandlerInput input, string[] keys)
    {
        if (input.Source is "header")
            return [];

        string[] sources = input.Source is { } explicitSource ? [explicitSource] : MvcSources;
        return [.. keys.SelectMany(key => sources.Select(source => new ValueLocation(source, key)))];
    }

    private bool HasCustomBinder(Type type)
    {
        var context = new ModelBinderFactoryContext { Metadata = services.GetRequiredService<IModelMetadataProvider>().GetMetadataForType(type) };
        try
        {
            var binder = services.GetRequiredService<IModelBinderFactory>().CreateBinder(context);
            return binder.GetType().Assembly != typeof(ModelBinderFactory).Assembly;
        }
        catch (InvalidOperationException)
        {
            return true; // MVC can't create a binder from the type alone, so the value can't be predicted.
        }
    }

    private Binding? FindByConstraint(string name)
    {
        if (Route?.RequiredValues.ContainsKey(name) is true)
            return Binding.Verbatim;

        var type = Route?.GetParameter(name)?.ParameterPolicies
            .Select(static policy => FindConstraintType(policy.Content))
            .OfType<Type>()
            .FirstOrDefault();
        return type is null ? null : CreateTextBinding(type, TextParsers.Find(type));
    }

    private T GetOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>()
        where T : class => services.GetRequiredService<IOptions<T>>().Value;
}
