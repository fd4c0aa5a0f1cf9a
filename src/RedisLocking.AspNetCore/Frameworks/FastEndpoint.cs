using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.AspNetCore.Frameworks;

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
    [SuppressMessage("Trimming", "IL2080", Justification = "Without the list, the arguments cannot be seen.")]
    public IList? PreProcessors => definition.GetType().GetField("PreProcessorList", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(definition) as IList;

    /// <summary>The lock of the request class. Null if it has none, or if it is a message, whose pipeline takes the lock.</summary>
    public LockedAttribute? LockOfRequest =>
        Request is { } request && !request.IsFenced() && !Array.Exists(request.GetInterfaces(), static one => Messages.Contains(one.FullName, StringComparer.Ordinal))
        && request.GetCustomAttribute<LockedAttribute>(inherit: true) is { Templates.Count: > 0 } locked
            ? locked
            : null;

    /// <summary>Returns null for other endpoints.</summary>
    public static FastEndpoint? Of(Endpoint endpoint) =>
        Definition is not null && endpoint.Metadata.FirstOrDefault(Definition.IsInstanceOfType) is { } definition ? new(definition) : null;

    public static object? Get(object? owner, string property) => owner?.GetType().GetProperty(property)?.GetValue(owner);

    public static JsonSerializerOptions? FindJsonOptions(IServiceProvider services) =>
        Type.GetType("FastEndpoints.Config, FastEndpoints") is { } config ? Get(Get(services.GetService(config), "Serializer"), "Options") as JsonSerializerOptions : null;

    /// <summary>The body fills the request first. The form, the route and the query then overwrite its properties, which we do not try to guess.</summary>
    public IEnumerable<HandlerInput> Inputs(Endpoint endpoint, JsonNamingPolicy? naming)
    {
        var request = new HandlerInput("", Request ?? typeof(object), "body") { Read = static arguments => arguments.Owner };
        var body = endpoint.Metadata.GetMetadata<IAcceptsMetadata>() is null ? null : request;
        foreach (var property in request.Type.GetProperties(BindingFlags.Instance | BindingFlags.Public))
        {
            var attributes = property.GetCustomAttributes(inherit: true).Where(static one => one.GetType().Namespace is "FastEndpoints").ToLookup(static one => one.GetType().Name, StringComparer.Ordinal);
            var part = request.Part(property);
            if (attributes.Contains("FromBodyAttribute"))
                body = part;
            else if (attributes.Contains("FromFormAttribute") || attributes.Contains("FromQueryAttribute"))
                yield return part with { Source = attributes.Contains("FromFormAttribute") ? "form" : "query" };
            else if (attributes["FromHeaderAttribute"].FirstOrDefault() is { } header)
                yield return part with { Source = "header", Name = Get(header, "HeaderName") as string ?? part.Name, HasOwnBinder = true };
            else
                foreach (var name in Get(attributes["BindFromAttribute"].FirstOrDefault(), "Name") is string bound ? [bound] : new[] { part.Name, naming?.ConvertName(part.Name) })
                    yield return part with { Source = null, Name = name ?? part.Name, HasOwnBinder = true };
        }

        if (body is not null)
            yield return body;
    }
}
