using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads the definition of an endpoint of FastEndpoints, whose assembly this package does not reference.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "If a member was trimmed, the arguments cannot be seen, and the start says so.")]
internal sealed class FastEndpoint(object definition)
{
    private static readonly Type? Definition = Type.GetType("FastEndpoints.EndpointDefinition, FastEndpoints");
    private static readonly PropertyInfo? ClassOfDefinition = Type.GetType("FastEndpoints.EndpointDefinition, FastEndpoints")?.GetProperty("EndpointType");
    private static readonly string[] Messages = ["FastEndpoints.ICommandBase", "MediatR.IBaseRequest", "Mediator.IMessage"];

    public Type? Class => ClassOfDefinition?.GetValue(definition) as Type;

    public Type? Request => Get(definition, "ReqDtoType") as Type;

    /// <summary>Whether a failed validation ends the request before its handler.</summary>
    public bool StopsAtFailures => Get(definition, "ThrowIfValidationFails") is true;

    /// <summary>The list is internal, because the public way to add to it is closed once the endpoint is mapped.</summary>
    public IList? PreProcessors =>
        definition.GetType().GetField("PreProcessorList", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(definition) as IList;

    /// <summary>The lock of the request class. Null if it has none, or if it is a message, whose pipeline takes the lock.</summary>
    public LockedAttribute? LockOfRequest =>
        Request?.GetCustomAttribute<LockedAttribute>(inherit: true) is { Templates.Count: > 0 } locked && !IsMessage(Request) ? locked : null;

    /// <summary>Returns null for other endpoints.</summary>
    public static FastEndpoint? Of(Endpoint endpoint) =>
        Definition is not null && endpoint.Metadata.FirstOrDefault(Definition.IsInstanceOfType) is { } definition ? new(definition) : null;

    public static object? Get(object? owner, string property) => owner?.GetType().GetProperty(property)?.GetValue(owner);

    public static JsonSerializerOptions? FindJsonOptions(IServiceProvider services) =>
        Type.GetType("FastEndpoints.Config, FastEndpoints") is { } config
            ? Get(Get(services.GetService(config), "Serializer"), "Options") as JsonSerializerOptions
            : null;

    /// <summary>The body fills the request first. The form, the route and the query then overwrite its properties, which we do not try to guess.</summary>
    public IEnumerable<HandlerInput> Inputs(JsonNamingPolicy? naming)
    {
        var request = new HandlerInput("", Request ?? typeof(object), "body") { Read = static arguments => arguments.Owner };
        var properties = request.Type.GetProperties(BindingFlags.Instance | BindingFlags.Public);
        var body = Array.Find(properties, static property => AttributeOf(property, "FromBody") is not null) is { } whole ? request.Part(whole) : request;
        return properties is [] ? [] : [body, .. properties.SelectMany(property => InputsOf(property, request.Part(property), naming))];
    }

    private static HandlerInput[] InputsOf(PropertyInfo property, HandlerInput part, JsonNamingPolicy? naming)
    {
        var single = part with { Source = null, HasCustomBinder = true };
        return AttributeOf(property, "FromBody") is not null ? []
            : AttributeOf(property, "FromForm") is not null ? [part with { Source = "form" }]
            : AttributeOf(property, "FromQuery") is not null ? [part with { Source = "query" }]
            : AttributeOf(property, "FromHeader") is { } header ? [single with { Source = "header", Name = Get(header, "HeaderName") as string ?? part.Name }]
            : Get(AttributeOf(property, "BindFrom"), "Name") is string name ? [single with { Name = name }]
            : [single, single with { Name = naming?.ConvertName(part.Name) ?? part.Name }];
    }

    private static object? AttributeOf(PropertyInfo property, string name) =>
        Array.Find(property.GetCustomAttributes(inherit: true), attribute => attribute.GetType().FullName == $"FastEndpoints.{name}Attribute");

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A pipeline needs the interfaces of its messages, so they stay.")]
    private static bool IsMessage(Type request) =>
        request.IsFenced() || Array.Exists(request.GetInterfaces(), static one => Messages.Contains(one.FullName, StringComparer.Ordinal));
}
