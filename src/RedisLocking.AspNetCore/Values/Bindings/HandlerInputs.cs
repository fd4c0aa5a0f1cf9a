using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Lists what the binder of an endpoint fills: that of a controller, a Razor Page, a Blazor page or a minimal API.</summary>
internal static class HandlerInputs
{
    public static IEnumerable<HandlerInput> Of(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action ? OfAction(action)
        : endpoint.Metadata.GetMetadata<ComponentTypeMetadata>() is { } page ? OfComponent(page.Type)
        : OfMinimalApi(endpoint.Metadata);

    private static IEnumerable<HandlerInput> OfAction(ActionDescriptor action)
    {
        var ofHandlers = (action as CompiledPageActionDescriptor)?.HandlerMethods.SelectMany(static handler => handler.Parameters) ?? [];
        return from parameter in action.Parameters.Concat(action.BoundProperties).Concat(ofHandlers)
               let binding = parameter.BindingInfo
               select new HandlerInput(binding?.BinderModelName ?? parameter.Name, parameter.ParameterType, SourceOf(binding));
    }

    private static string? SourceOf(BindingInfo? binding) => binding?.BinderType is not null ? HandlerInput.Other : binding?.BindingSource?.Id switch
    {
        null or "ModelBinding" or "Custom" => null,
        "Path" => "route",
        "Query" => "query",
        "Header" => "header",
        "Form" => "form",
        "Body" => "body",
        _ => HandlerInput.Other,
    };

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Binding.Trimmed)]
    private static IEnumerable<HandlerInput> OfComponent(Type page) =>
        page.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic).Select(static property =>
            new HandlerInput(property.Name, property.PropertyType, property.IsDefined(typeof(ParameterAttribute)) ? "route" : HandlerInput.Other)
                .With(property.GetCustomAttributes(inherit: true)));

    // Without an attribute, only a parameter with TryParse comes from the route or the query.
    private static IEnumerable<HandlerInput> OfMinimalApi(EndpointMetadataCollection metadata)
    {
        foreach (var parameter in metadata.GetOrderedMetadata<IParameterBindingMetadata>())
        {
            var type = parameter.ParameterInfo.ParameterType;
            var isText = !parameter.HasBindAsync && (parameter.HasTryParse || type == typeof(string) || type == typeof(string[]));
            var input = new HandlerInput(parameter.Name, type, isText ? null : HandlerInput.Other);
            yield return input.With(parameter.ParameterInfo.GetCustomAttributes(inherit: true));
        }

        if (metadata.GetMetadata<IAcceptsMetadata>()?.RequestType is { } body)
            yield return new HandlerInput("", body, "body");
    }
}
