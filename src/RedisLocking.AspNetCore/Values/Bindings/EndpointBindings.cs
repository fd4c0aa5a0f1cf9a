using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using MinimalJsonOptions = Microsoft.AspNetCore.Http.Json.JsonOptions;
using MvcJsonOptions = Microsoft.AspNetCore.Mvc.JsonOptions;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Finds how the handler of an endpoint gets the value of a placeholder.</summary>
/// <param name="endpoint">The endpoint.</param>
/// <param name="json">The options of its own binder.</param>
internal sealed class EndpointBindings(Endpoint endpoint, JsonSerializerOptions json)
{
    private readonly HandlerInput[] _inputs = [.. HandlerInputs.Of(endpoint)];

    public JsonSerializerOptions Json => json;

    /// <summary>Null for the target of a fallback or a dynamic route.</summary>
    public RoutePattern? Route { get; } = (endpoint as RouteEndpoint)?.RoutePattern;

    public bool IsMvc { get; } = endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null;

    public static EndpointBindings Of(Endpoint endpoint, IServiceProvider services) => new(endpoint, endpoint.Metadata.GetMetadata<ActionDescriptor>() is null
        ? services.GetRequiredService<IOptions<MinimalJsonOptions>>().Value.SerializerOptions
        : services.GetRequiredService<IOptions<MvcJsonOptions>>().Value.JsonSerializerOptions);

    /// <summary>Returns null if the endpoint does not show the type of the value.</summary>
    public Binding? Find(string source, string path)
    {
        // The handlers of a page may differ. Then one that parses the value decides.
        var bindings = _inputs.Select(input => Find(input, source, path)).OfType<Binding>().ToList();
        return bindings.Find(static binding => binding != Binding.AsSent) ?? bindings.FirstOrDefault() ?? (source is "route" ? FindByConstraint(path) : null);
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

    private Binding? Find(HandlerInput input, string source, string path) =>
        source is "body" ? input.Source is "body" ? JsonBindings.Find(input.Type, path, json) : null
        : input.FindType(source, path) is { } type ? Binding.Of(type, IsMvc ? TextParsers.FindOfMvc : TextParsers.Find)
        : null;

    private Binding? FindByConstraint(string name) =>
        Route?.RequiredValues.ContainsKey(name) is true ? Binding.AsSent
        : Route?.GetParameter(name)?.ParameterPolicies.Select(static policy => TypeOf(policy.Content)).OfType<Type>().FirstOrDefault() is { } type
            ? Binding.Of(type, TextParsers.Find)
            : null;
}
