using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>Provides extension methods that convert versioned entries to HTTP results.</summary>
public static class VersionedResults
{
    /// <summary>
    /// Returns the value, with its version as <c>ETag</c>. If the <c>If-None-Match</c> header of a GET or HEAD request matches that version, returns 304
    /// without the value. If there is no entry, returns 404.
    /// </summary>
    public static IResult ToHttpResult<T>(this Entry<T>? entry) =>
        entry is null ? TypedResults.NotFound() : new VersionedResult(TypedResults.Ok(entry.Value), entry.Version);

    private sealed class VersionedResult(IResult value, long version) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.GetTypedHeaders().ETag = ETags.FromVersion(version);
            var method = httpContext.Request.Method;
            var isNotModified = (HttpMethods.IsGet(method) || HttpMethods.IsHead(method)) && ETags.MatchesIfNoneMatch(httpContext.Request, version);
            var result = isNotModified ? TypedResults.StatusCode(StatusCodes.Status304NotModified) : value;
            return result.ExecuteAsync(httpContext);
        }
    }
}
