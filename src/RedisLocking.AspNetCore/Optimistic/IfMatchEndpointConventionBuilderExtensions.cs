using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using RedisLocking.AspNetCore.Optimistic;
using RedisLocking.Optimistic;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Provides extension methods that add optimistic concurrency checks to endpoints and route groups.</summary>
public static class IfMatchEndpointConventionBuilderExtensions
{
    /// <summary>
    /// Rejects requests that have no <c>If-Match</c> header with status code 428, so that a client can't overwrite an entry that it hasn't read. If
    /// the version is outdated, the endpoint returns 412 with the current <c>ETag</c>. If the handler has an <see cref="IfMatch"/> parameter, a client
    /// can send <c>If-None-Match: *</c> instead to create an entry.
    /// </summary>
    /// <param name="builder">The endpoint or group.</param>
    public static TBuilder RequireIfMatch<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Finally(static endpoint =>
        {
            var bindsIfMatch = endpoint.Metadata.OfType<IParameterBindingMetadata>()
                .Any(static parameter => parameter.ParameterInfo.ParameterType == typeof(IfMatch));
            if (endpoint.RequestDelegate is not { } next)
                return;

            var requirement = new IfMatchRequirement(bindsIfMatch);
            RequestDelegate runWithVersion = context => InvokeWithVersionAsync(context, next);
            endpoint.Metadata.Add(requirement);
            endpoint.RequestDelegate = context => requirement.RunOrRejectAsync(context, runWithVersion);
        });
        return builder;
    }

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
