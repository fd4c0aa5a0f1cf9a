using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Lists the bound inputs of a controller action, Razor Page, Blazor page, FastEndpoints endpoint, or minimal API.</summary>
internal static class HandlerInputs
{
    public static IEnumerable<HandlerInput> Find(Endpoint endpoint, IServiceProvider services)
    {
        if (endpoint.Metadata.GetMetadata<ActionDescriptor>() is { } action)
            return FromAction(action);
        if (BlazorPages.FindComponent(endpoint) is { } page)
            return FromComponent(page);
        if (FastEndpoint.Find(endpoint) is { } fastEndpoint)
            return fastEndpoint.GetInputs(FastEndpoint.FindJsonOptions(services)?.PropertyNamingPolicy);
        return FromMinimalApi(endpoint.Metadata);
    }

    private static IEnumerable<HandlerInput> FromAction(ActionDescriptor action)
    {
        var handlerInputs = from handler in (action as CompiledPageActionDescriptor)?.HandlerMethods ?? []
                            from parameter in handler.Parameters
                            select FromMvcParameter(parameter) with { PageHandler = handler };
        return action.Parameters.Concat(action.BoundProperties).Select(FromMvcParameter).Concat(handlerInputs);
    }

    private static HandlerInput FromMvcParameter(ParameterDescriptor parameter)
    {
        var name = parameter.Name;
        var binding = parameter.BindingInfo;

        // MVC applies the default value of a parameter only when it calls the handler, so it isn't in the bound arguments.
        var defaultValue = parameter is IParameterInfoParameterDescriptor { ParameterInfo: { HasDefaultValue: true } optional } ? optional.DefaultValue : null;
        var input = new HandlerInput(name, parameter.ParameterType, GetSource(binding)) { HasCustomBinder = binding?.BinderType is not null };
        var requestName = binding?.BinderModelName ?? name;
        if (parameter is not IPropertyInfoParameterDescriptor { PropertyInfo: var property })
            return input with { Name = requestName, Read = ReadArgument };

        // A bound property is read from the controller or the page model.
        var owner = input with { Read = static arguments => arguments.Owner };
        return owner.ForProperty(property) with { Name = requestName };

        object? ReadArgument(BoundArguments arguments) => arguments.ByName?.TryGetValue(name, out var value) is true ? value : defaultValue;
    }

    private static string? GetSource(BindingInfo? binding) => binding?.BindingSource?.Id switch
    {
        null or "ModelBinding" or "Custom" => null,
        "Path" => "route",
        "Query" => "query",
        "Header" => "header",
        "Form" => "form",
        "Body" => "body",
        _ => HandlerInput.OtherSource,
    };

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Binding.TrimmingJustification)]
    private static IEnumerable<HandlerInput> FromComponent(Type page) =>
        page.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic).Select(FromComponentProperty);

    private static HandlerInput FromComponentProperty(PropertyInfo property)
    {
        var source = property.IsDefined(typeof(ParameterAttribute)) ? "route" : HandlerInput.OtherSource;
        return new HandlerInput(property.Name, property.PropertyType, source).WithAttributes(property.GetCustomAttributes(inherit: true));
    }

    // Without an attribute, a parameter comes from the route or the query string only if it's a string or a string list, or has TryParse or BindAsync.
    private static IEnumerable<HandlerInput> FromMinimalApi(EndpointMetadataCollection metadata)
    {
        var arguments = GetArguments(metadata.GetMetadata<MethodInfo>()).ToList();
        foreach (var parameter in metadata.GetOrderedMetadata<IParameterBindingMetadata>())
        {
            var type = parameter.ParameterInfo.ParameterType;
            var isStringList = type == typeof(string[]) || HandlerInput.IsStringValues(type);
            var isText = parameter.HasBindAsync || parameter.HasTryParse || type == typeof(string) || isStringList;
            var argument = arguments.Find(candidate => candidate.Type == type && candidate.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
            var input = new HandlerInput(parameter.Name, type, Source: isText ? null : HandlerInput.OtherSource)
            {
                Read = argument?.Read,
                HasCustomBinder = parameter.HasBindAsync,
            };
            yield return input.WithAttributes(parameter.ParameterInfo.GetCustomAttributes(inherit: true));
        }

        if (metadata.GetMetadata<IAcceptsMetadata>()?.RequestType is { } bodyType)
        {
            var bodyArgument = arguments.Find(candidate => candidate.Type == bodyType);
            yield return new HandlerInput(bodyArgument?.Name ?? "", bodyType, Source: "body") { Read = bodyArgument?.Read };
        }
    }

    // Returns an input for each parameter of the handler. An [AsParameters] object is replaced by its properties.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Binding.TrimmingJustification)]
    private static IEnumerable<HandlerInput> GetArguments(MethodInfo? handler) =>
        from parameter in handler?.GetParameters() ?? []
        let input = new HandlerInput(parameter.Name ?? "", parameter.ParameterType, Source: null) { Read = bound => bound.ByPosition?[parameter.Position] }
        from argument in parameter.IsDefined(typeof(AsParametersAttribute)) ? parameter.ParameterType.GetProperties().Select(input.ForProperty) : [input]
        select argument;
}
