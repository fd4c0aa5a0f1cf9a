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

/// <summary>Finds where and how the handler of an endpoint gets the value of a placeholder.</summary>
internal sealed class EndpointBindings(Endpoint endpoint, IServiceProvider services)
{
    private static readonly string[] SourcesOfMvc = ["form", "route", "query"];

    private readonly HandlerInput[] _inputs =
        [.. HandlerInputs.Of(endpoint, services).Select(input => endpoint.Metadata.GetMetadata<ShowsArguments>() is null ? input with { Read = null } : input)];

    /// <summary>The options of the endpoint's own binder.</summary>
    public JsonSerializerOptions Json =>
        IsMvc ? Options<JsonOptions>().JsonSerializerOptions : (IsFastEndpoint ? FastEndpoint.FindJsonOptions(services) : null) ?? MinimalJson;

    /// <summary>The class whose properties the placeholders name. Null if they name values of the request.</summary>
    /// <exception cref="FormatException">The object of that class cannot be seen.</exception>
    public Type? LockedClass => endpoint.Metadata.GetMetadata<LockOfRequest>() is not { } own ? null
        : endpoint.Metadata.GetMetadata<ShowsArguments>() is not null ? own.Request
        : throw new FormatException($"The properties of {own.Request.Name} cannot be read here. Put [Locked] on the class of the endpoint.");

    /// <summary>Null for the target of a fallback or a dynamic route.</summary>
    public RoutePattern? Route { get; } = (endpoint as RouteEndpoint)?.RoutePattern;

    public bool IsMvc { get; } = endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null;

    /// <summary>Whether MVC filters run after the values are first read, and before they're checked.</summary>
    public bool IsCheckedAfterMvcFilters => IsMvc && endpoint.Metadata.GetMetadata<ShowsArguments>() is not null;

    public LockingOptions Locking => Options<LockingOptions>();

    private bool IsFastEndpoint => FastEndpoint.Of(endpoint) is not null;

    private JsonSerializerOptions MinimalJson => Options<MinimalJsonOptions>().SerializerOptions;

    /// <summary>Whether anything but the lock may use the value: the route, or an input of the handler.</summary>
    /// <remarks>A placeholder that names the query, a header or the caller is meant, also if only the lock needs it.</remarks>
    public bool MayHave(LockPlaceholder placeholder) => placeholder.Source switch
    {
        // A plain RequestDelegate, such as those that a framework maps in a locked group.
        _ when !IsMvc && _inputs.Length == 0 && endpoint.Metadata.GetMetadata<MethodInfo>()?.GetParameters() is not [] => true,
        null => LockedClass is not null || MayBeInRoute(placeholder.Path) || Takes("route", placeholder.Path) || Takes("query", placeholder.Path),
        "form" => Takes("form", placeholder.Path),
        "body" => _inputs.Any(static input => input.Source is "body") && FindInBody(placeholder.Path).Binding != Binding.NotInModel,
        _ => true,
    };

    /// <summary>A fallback or a dynamic route gives every action a second endpoint, whose route is not known before a request.</summary>
    public bool IsInRoute(string name) => Route is null || Route.GetParameter(name) is not null || Route.RequiredValues.ContainsKey(name);

    public HandlerValue FindInBody(string path)
    {
        if (Array.Find(_inputs, static input => input is { Source: "body", HasCustomBinder: false }) is not { } body)
            return HandlerValue.Unknown;

        var isOtherSerializer = IsMvc && !Options<MvcOptions>().InputFormatters.OfType<SystemTextJsonInputFormatter>().Any();
        var found = new JsonBindings(Json, isOtherSerializer).Find(body, path);
        if (!IsFastEndpoint || found.Binding == Binding.NotInModel)
            return found;

        // The guess also names stored answers, so it must not change. The converters of FastEndpoints count after binding.
        var accepted = new HandlerInput("", endpoint.Metadata.GetMetadata<IAcceptsMetadata>()?.RequestType ?? typeof(object), "body");
        var guess = new JsonBindings(MinimalJson, isOtherSerializer: false).Find(accepted, path).Binding;
        return found with { Binding = guess == Binding.NotInModel ? null : guess };
    }

    /// <param name="key">The name of the value.</param>
    /// <param name="sources">Where the placeholder looks for it.</param>
    public HandlerValue Find(string key, params string[] sources)
    {
        var matches = sources.SelectMany(source => _inputs.Select(input => input.Find(source, key))).OfType<(HandlerInput Input, string[] Keys)>().ToList();
        BoundInput[] bound =
        [
            .. from match in matches
               where match.Input.Read is not null
               let binding = Binding.Of(TypeOf(match.Input), FindParser(TypeOf(match.Input)))
               where binding is not null
               orderby match.Keys.Length
               select new BoundInput(match.Input, binding, match.Keys),
        ];

        matches.RemoveAll(static match => match.Input.HasCustomBinder);
        if (matches.Count == 0)
            return new HandlerValue(sources.Contains("route") ? FindByConstraint(key) : null, Places: [], bound);

        // Beside a parameter of that name, the property of a model is another value. Only a parameter has a single key.
        if (matches.Exists(static match => match.Keys is [_]))
            matches.RemoveAll(static match => match.Keys is not [_]);

        // The handlers of a page may differ. Then one that parses the value decides.
        var found = matches.ConvertAll(match => Guess(match.Input, match.Keys));
        return (found.Find(static one => one.Binding is { Parses: true }) ?? found[0]) with { Bound = bound };
    }

    private bool Takes(string source, string key) => _inputs.Any(input => input.Find(source, key) is not null);

    // Under UseMvc, only an attribute shows the route of an action.
    private bool MayBeInRoute(string name) =>
        Route is null && endpoint.Metadata.GetMetadata<ActionDescriptor>() is { AttributeRouteInfo.Template: { } template } action
            ? action.RouteValues.ContainsKey(name)
                || template.Replace("*", "", StringComparison.Ordinal).Contains('{' + name, StringComparison.OrdinalIgnoreCase)
            : IsInRoute(name);

    private static Type TypeOf(HandlerInput input) => Nullable.GetUnderlyingType(input.Type) ?? input.Type;

    private static Type? TypeOf(string? constraint) => constraint?.Split('(')[0].ToUpperInvariant() switch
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

    private Func<SentText, object?>? FindParser(Type type) => IsMvc ? TextParsers.FindOfMvc(type) : TextParsers.Find(type);

    private static Binding? OfText(Type type, Func<SentText, object?>? parser) =>
        type == typeof(string) ? Binding.AsSent : parser is null ? null : Binding.Of(type, parser);

    private HandlerValue Guess(HandlerInput input, string[] keys)
    {
        var binding = OfText(TypeOf(input), FindParser(TypeOf(input)));
        if (!IsMvc)
            return new(binding, input.Source is "query" ? [new ValuePlace("query", keys[^1])] : [], Bound: []);

        var places = from key in input.Source is "header" ? [] : keys
                     from source in input.Source is { } only ? [only] : SourcesOfMvc
                     select new ValuePlace(source, key);
        return new(HasCustomBinder(input.Type) ? null : binding, [.. places], Bound: []);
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

    private Binding? FindByConstraint(string name) =>
        Route?.RequiredValues.ContainsKey(name) is true ? Binding.AsSent
        : Route?.GetParameter(name)?.ParameterPolicies.Select(static policy => TypeOf(policy.Content)).OfType<Type>().FirstOrDefault() is { } type
            ? OfText(type, TextParsers.Find(type))
            : null;

    private T Options<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>()
        where T : class => services.GetRequiredService<IOptions<T>>().Value;
}

/// <summary>The value that a handler gets for a placeholder.</summary>
/// <param name="Binding">Guesses it before binding. Null if its parser is unknown.</param>
/// <param name="Places">Where the binder looks for it, in that order. Empty if that is where the placeholder looks.</param>
/// <param name="Bound">Where it is after binding, parameters first. Empty if it cannot be seen.</param>
internal sealed record HandlerValue(Binding? Binding, ValuePlace[] Places, BoundInput[] Bound)
{
    public static readonly HandlerValue Unknown = new(Binding: null, Places: [], Bound: []);
}
