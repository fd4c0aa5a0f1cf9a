using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Optimistic;
using RedisLocking.Optimistic;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Provides extension methods that add optimistic concurrency checks to endpoints and route groups.</summary>
public static class IfMatchEndpointConventionBuilderExtensions
{
    /// <summary>
    /// Rejects requests that have no <c>If-Match</c> header with status code 428, so that a client can't overwrite an entry that it hasn't read. If
    /// the version is outdated, the endpoint returns 412 with the current <c>ETag</c>.
    /// </summary>
    /// <param name="builder">The endpoint or group.</param>
    public static TBuilder RequireIfMatch<TBuilder>(this TBuilder builder)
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

    private static Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Headers.IfMatch.Count > 0 ? InvokeWithVersionAsync(context, next) : VersionResponses.WriteMissingVersionAsync(context);

    private static async Task InvokeWithVersionAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (VersionConflictException conflict) when (!context.Response.HasStarted)
        {
            await VersionResponses.WriteStaleVersionAsync(context, conflict).ConfigureAwait(false);
        }
    }
}
