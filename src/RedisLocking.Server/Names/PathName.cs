using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>
/// Reads the name that follows the first two segments of the path. The name is decoded once from the raw path, because routing leaves <c>%2F</c> encoded,
/// so it can't be distinguished from <c>%252F</c>.
/// </summary>
internal static class PathName
{
    /// <summary>Reads and validates the name.</summary>
    /// <param name="context">The request.</param>
    /// <param name="description">What the name identifies, for error messages.</param>
    /// <param name="factory">Creates the result from the name, or throws an <see cref="ArgumentException"/> if the name is invalid.</param>
    /// <exception cref="ProblemException">The path has no valid name.</exception>
    public static T Read<T>(HttpContext context, string description, Func<string, T> factory)
    {
        var path = GetRawPath(context);
        var start = path.StartsWith("/v1/", StringComparison.OrdinalIgnoreCase) ? path.IndexOf('/', "/v1/".Length) : -1;
        if (start < 0)
            throw ProblemException.BadRequest($"The path must consist of /v1/, the kind of resource, and the {description}, percent-encoded.");
        try
        {
            var nameInPath = PercentDecoder.Decode(path.AsSpan(start + 1));
            var name = NameHeader.Restore(context.Request, nameInPath);
            return factory(name);
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception, $"The path does not end with a valid {description}. ");
        }
    }

    /// <summary>
    /// Returns the raw path without the path base and the query. Proxies can send an absolute URL such as <c>http://host/base/v1/locks/NAME?query</c> (RFC
    /// 9112, section 3.2.2).
    /// </summary>
    private static string GetRawPath(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var end = target.IndexOf('?', StringComparison.Ordinal);
        var path = end < 0 ? target : target[..end];
        var schemeEnd = path.StartsWith('/') ? -1 : path.IndexOf("://", StringComparison.Ordinal);
        if (schemeEnd > 0)
        {
            var pathStart = path.IndexOf('/', schemeEnd + "://".Length);
            path = pathStart > 0 ? path[pathStart..] : "/";
        }

        var pathBaseLength = context.Request.PathBase.Value?.Length ?? 0;
        return path[Math.Min(path.Length, pathBaseLength)..];
    }
}
