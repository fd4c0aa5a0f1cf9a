using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>
/// Reads the name at the end of the path, after the first two segments. It is decoded once from the original path, because routing keeps
/// <c>%2F</c> and could not distinguish it from <c>%252F</c>.
/// </summary>
internal static class PathName
{
    /// <param name="context">The request.</param>
    /// <param name="what">What the path should name, for the message if it does not.</param>
    /// <param name="make">Creates the result from the text, or throws an <see cref="ArgumentException"/> with the reason.</param>
    /// <exception cref="ProblemException">The path has no valid name.</exception>
    public static T Read<T>(HttpContext context, string what, Func<string, T> make)
    {
        var path = PathOf(context);
        var start = path.StartsWith("/v1/", StringComparison.OrdinalIgnoreCase) ? path.IndexOf('/', "/v1/".Length) : -1;
        if (start < 0)
            throw ProblemException.BadRequest($"The path must consist of /v1/, the kind of resource, and the {what}, percent-encoded.");
        try
        {
            return make(NameHeader.Restore(context.Request, PercentText.Decode(path.AsSpan(start + 1))));
        }
        catch (ArgumentException mistake)
        {
            throw ProblemException.BadRequest(mistake, $"The path does not end with a valid {what}. ");
        }
    }

    /// <summary><c>/v1/locks/NAME</c> of <c>/v1/locks/NAME?query</c>, or of <c>http://host/base/v1/locks/NAME?query</c>: proxies may send the whole address (RFC 9112, 3.2.2).</summary>
    private static string PathOf(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var end = target.IndexOf('?', StringComparison.Ordinal);
        var path = end < 0 ? target : target[..end];
        if (!path.StartsWith('/') && path.IndexOf("://", StringComparison.Ordinal) is var scheme and > 0)
            path = path.IndexOf('/', scheme + "://".Length) is var begin and > 0 ? path[begin..] : "/";
        return path[Math.Min(path.Length, context.Request.PathBase.Value?.Length ?? 0)..];
    }
}
