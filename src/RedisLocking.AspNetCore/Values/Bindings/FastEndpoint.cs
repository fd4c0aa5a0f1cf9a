using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads a FastEndpoints endpoint definition through reflection, because this package doesn't reference FastEndpoints.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "If a member was trimmed, the arguments are not checked, which is logged at startup.")]
internal sealed class FastEndpoint(object definition)
{
    private static readonly Type? DefinitionType = Type.GetType("FastEndpoints.EndpointDefinition, FastEndpoints");
    private static readonly PropertyInfo? EndpointTypeProperty = Type.GetType("FastEndpoints.EndpointDefinition, FastEndpoints")?.GetProperty("EndpointType");
    private static readonly string[] MessageInterfaces = ["FastEndpoints.ICommandBase", "MediatR.IBaseRequest", "Mediator.IMessage"];

    public Type? EndpointType => EndpointTypeProperty?.GetValue(definition) as Type;

    public Type? RequestType => GetPropertyValue(definition, "ReqDtoType") as Type;

    /// <summary>Gets a value indicating whether a validation failure prevents the handler from running.</summary>
    public bool StopsAtFailures => GetPropertyValue(definition, "ThrowIfValidationFails") is true;

    /// <summary>Gets the internal list of pre-processors. The public API can't add to it after the endpoint is mapped.</summary>
    public IList? PreProcessors =>
        definition.GetType().GetField("PreProcessorList", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(definition) as IList;

    /// <summary>Gets the lock of the request class. Null if it has none, or if it's a message, whose pipeline acquires the lock.</summary>
    public LockedAttribute? RequestClassLock =>
        RequestType?.GetCustomAttribute<LockedAttribute>(inherit: true) is { Templates.Count: > 0 } locked && !IsMessage(RequestType) ? locked : null;

    /// <summary>Returns the definition of the endpoint, or null if it isn't a FastEndpoints endpoint.</summary>
    public static FastEndpoint? Find(Endpoint endpoint) =>
        DefinitionType is not null && endpoint.Metadata.FirstOrDefault(DefinitionType.IsInstanceOfType) is { } definition ? new(definition) : null;

    public static object? GetPropertyValue(object? owner, string property) => owner?.GetType().GetProperty(property)?.GetValue(owner);

    public static JsonSerializerOptions? FindJsonOptions(IServiceProvider services)
    {
        if (Type.GetType("FastEndpoints.Config, FastEndpoints") is not { } configType)
            return null;

        var serializer = GetPropertyValue(services.GetService(configType), "Serializer");
        return GetPropertyValue(serializer, "Options") as JsonSerializerOptions;
    }

    /// <summary>
    /// Gets the inputs of the request class. FastEndpoints binds the body first, and then overwrites properties from the form, the route, and the
    /// query string. Those values are known only after binding.
    /// </summary>
    public IEnumerable<HandlerInput> GetInputs(JsonNamingPolicy? naming)
    {
        var request = new HandlerInput(Name: "", RequestType ?? typeof(object), Source: "body") { Read = static arguments => arguments.Owner };
        var properties = request.Type.GetProperties(BindingFlags.Instance | BindingFlags.Public);
        if (properties is [])
            return [];

        var bodyProperty = Array.Find(properties, static property => FindAttribute(property, "FromBody") is not null);
        var body = bodyProperty is null ? request : request.ForProperty(bodyProperty);
        var propertyInputs = properties.SelectMany(property => GetPropertyInputs(property, request.ForProperty(property), naming));
        return [body, .. propertyInputs];
    }

    private static HandlerInput[] GetPropertyInputs(PropertyInfo property, HandlerInput input, JsonNamingPolicy? naming)
    {
        if (FindAttribute(property, "FromBody") is not null)
            return [];
        if (FindAttribute(property, "FromForm") is not null)
            return [input with { Source = "form" }];
        if (FindAttribute(property, "FromQuery") is not null)
            return [input with { Source = "query" }];

        // FastEndpoints parses any other property from a single value with its own parsers, so the result can't be predicted.
        var scalar = input with { Source = null, HasCustomBinder = true };
        if (FindAttribute(property, "FromHeader") is { } header)
            return [scalar with { Source = "header", Name = GetPropertyValue(header, "HeaderName") as string ?? input.Name }];
        if (GetPropertyValue(FindAttribute(property, "BindFrom"), "Name") is string name)
            return [scalar with { Name = name }];

        var convertedName = naming?.ConvertName(input.Name) ?? input.Name;
        return [scalar, scalar with { Name = convertedName }];
    }

    private static object? FindAttribute(PropertyInfo property, string name) =>
        Array.Find(property.GetCustomAttributes(inherit: true), attribute => attribute.GetType().FullName == $"FastEndpoints.{name}Attribute");

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A pipeline requires the interfaces of its messages, so they are not trimmed.")]
    private static bool IsMessage(Type request) =>
        request.IsFenced()
        || Array.Exists(request.GetInterfaces(), static implemented => MessageInterfaces.Contains(implemented.FullName, StringComparer.Ordinal));
}
