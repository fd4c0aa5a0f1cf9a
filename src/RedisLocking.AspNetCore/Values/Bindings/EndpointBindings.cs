using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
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

    private readonly HandlerInput[] _inputs = [.. HandlerInputs.Of(endpoint)];

    /// <summary>The options of the endpoint's own binder.</summary>
    public JsonSerializerOptions Json => IsMvc ? Options<JsonOptions>().JsonSerializerOptions : Options<MinimalJsonOptions>().SerializerOptions;

    /// <summary>Null for the target of a fallback or a dynamic route.</summary>
    public RoutePattern? Route { get; } = (endpoint as RouteEndpoint)?.RoutePattern;

    public bool IsMvc { get; } = endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null;

    /// <summary>Returns null if the endpoint does not show the type of the value.</summary>
    public Binding? FindInBody(string path) =>
        Array.Find(_inputs, static input => input.Source is "body") is { } body
            ? new JsonBindings(Json, IsMvc && !Options<MvcOptions>().InputFormatters.OfType<SystemTextJsonInputFormatter>().Any()).Find(body.Type, path)
            : null;

    /// <param name="key">The name of the value.</param>
    /// <param name="sources">Where the placeholder looks for it.</param>
    public BoundValue Find(string key, params string[] sources)
    {
        var matches = sources.SelectMany(source => _inputs.Select(input => input.Find(source, key))).OfType<(HandlerInput Input, string[] Keys)>().ToList();
        if (matches.Count == 0)
            return new BoundValue(sources.Contains("route") ? FindByConstraint(key) : null, Places: []);

        // Beside a parameter of that name, the property of a model is another value. Only a parameter has a single key.
        if (matches.Exists(static match => match.Keys is [_]))
            matches.RemoveAll(static match => match.Keys is not [_]);

        // The handlers of a page may differ. Then one that parses the value decides.
        var found = matches.ConvertAll(match => Bound(match.Input, match.Keys));
        return found.Find(static one => one.Binding is { Parses: true }) ?? found[0];
    }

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

    private static Binding? OfText(Type type, Func<Type, Func<SentText, object?>?> findParser) =>
        type == typeof(string) ? Binding.AsSent : Binding.Of(type, findParser(type));

    private BoundValue Bound(HandlerInput input, string[] keys)
    {
        var type = Nullable.GetUnderlyingType(input.Type) ?? input.Type;
        if (!IsMvc)
            return new(OfText(type, TextParsers.Find), input.Source is "query" ? [new ValuePlace("query", keys[^1])] : []);

        var places = from key in input.Source is "header" ? [] : keys
                     from source in input.Source is { } only ? [only] : SourcesOfMvc
                     select new ValuePlace(source, key);
        return new(HasOwnBinder(input.Type) ? null : OfText(type, TextParsers.FindOfMvc), [.. places]);
    }

    private bool HasOwnBinder(Type type)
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
            ? OfText(type, TextParsers.Find)
            : null;

    private T Options<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>()
        where T : class => services.GetRequiredService<IOptions<T>>().Value;
}

/// <summary>The value that a handler gets for a placeholder.</summary>
/// <param name="Binding">Null if its type is unknown.</param>
/// <param name="Places">Where the binder looks for it, in that order. Empty if that is where the placeholder looks.</param>
internal sealed record BoundValue(Binding? Binding, ValuePlace[] Places);
