using Microsoft.AspNetCore.Http;
using RedisLocking;
using RedisLocking.AspNetCore.Fencing;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Provides extension methods that require fencing tokens on endpoints and route groups.</summary>
public static class FencingEndpointConventionBuilderExtensions
{
    /// <summary>Rejects requests that have no <c>Fencing-Token</c> header with status code 428. Requires <c>app.UseFencingTokens()</c>.</summary>
    /// <param name="builder">The endpoint or group.</param>
    public static TBuilder RequireFencingToken<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Finally(static endpoint =>
        {
            if (endpoint.RequestDelegate is { } next)
                endpoint.RequestDelegate = context => InvokeAsync(context, next);
        });
        return builder;
    }

    private static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Features.Get<IFencingTokenFeature>() is not null)
            return next(context);
        if (!context.Request.Headers.ContainsKey(FencingHeaders.Token))
            return FencingResponses.WriteMissingTokenAsync(context);
        throw new InvalidOperationException(
            $"The endpoint '{context.GetEndpoint()?.DisplayName}' requires a fencing token, but the middleware that checks tokens did not run. "
            + "Call app.UseFencingTokens() before the endpoints.");
    }
}
