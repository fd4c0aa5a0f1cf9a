using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Rejects a request that lacks a required struct body, such as a union, as ASP.NET Core does for a minimal API without filters.</summary>
/// <remarks>With a filter, ASP.NET Core unboxes the missing body before it checks for it, and throws <see cref="NullReferenceException"/>.</remarks>
internal static class RequiredStructBody
{
    /// <summary>Adds the check to the delegate of an endpoint. Returns the delegate unchanged unless the handler requires such a body.</summary>
    public static RequestDelegate AddCheck(RequestDelegate next, EndpointMetadataCollection metadata)
    {
        var parameters = metadata.GetOrderedMetadata<IParameterBindingMetadata>();
        if (parameters.FirstOrDefault(parameter => IsRequiredStructBody(parameter, metadata)) is not { ParameterInfo: var body })
            return next;

        return context => context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true } ? next(context) : RejectAsync(context, body);
    }

    private static bool IsRequiredStructBody(IParameterBindingMetadata parameter, EndpointMetadataCollection metadata)
    {
        // A struct from a form, or one that binds itself, isn't unboxed.
        var type = parameter.ParameterInfo.ParameterType;
        var accepted = metadata.GetOrderedMetadata<IAcceptsMetadata>().Where(accepts => accepts.RequestType == type).ToList();
        var isRequiredJson = accepted.Count > 0 && accepted.TrueForAll(static accepts => accepts is { IsOptional: false, ContentTypes: ["application/json"] });
        return type.IsValueType && isRequiredJson && !parameter.HasBindAsync;
    }

    private static Task RejectAsync(HttpContext context, ParameterInfo body)
    {
        if (context.RequestServices.GetRequiredService<IOptions<RouteHandlerOptions>>().Value.ThrowOnBadRequest)
            throw new BadHttpRequestException($"Required parameter \"{body.ParameterType.Name} {body.Name}\" was not provided from body.");

        context.Response.StatusCode = StatusCodes.Status400BadRequest;
        return Task.CompletedTask;
    }
}
