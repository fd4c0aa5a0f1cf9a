using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Names;

/// <summary>
/// Reads the name that follows the first two segments of the path, such as <c>order/7</c> in <c>/v1/locks/order%2F7</c>. The name is decoded once from the
/// raw path. The route value can't be used, because routing leaves <c>%2F</c> encoded, which makes it indistinguishable from a decoded <c>%252F</c>.
/// </summary>
internal static class PathName
{
    private const string ApiPrefix = "/v1/";

    /// <summary>Reads and validates the name.</summary>
    /// <param name="context">The request.</param>
    /// <param name="description">What the name identifies, for error messages.</param>
    /// <param name="factory">Creates the result from the name, or throws an <see cref="ArgumentException"/> if the name is invalid.</param>
    /// <exception cref="ProblemException">The path has no valid name.</exception>
    public static T Read<T>(HttpContext context, string description, Func<string, T> factory)
    {
        var path = GetRawPath(context);
        var slashBeforeName = path.StartsWith(ApiPrefix, StringComparison.OrdinalIgnoreCase) ? path.IndexOf('/', ApiPrefix.Length) : -1;
        if (slashBeforeName < 0)
            throw ProblemException.BadRequest($"The path must consist of /v1/, the kind of resource, and the {description}, percent-encoded.");
        try
        {
            var nameInPath = PercentDecoder.Decode(path.AsSpan(slashBeforeName + 1));
            var name = NameHeader.Restore(context.Request, nameInPath);
            return factory(name);
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception, $"The path does not end with a valid {description}. ");
        }
    }

    /// <summary>Returns the raw path without the path base and the query.</summary>
    private static string GetRawPath(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var queryStart = target.IndexOf('?', StringComparison.Ordinal);
        var path = RemoveSchemeAndHost(queryStart < 0 ? target : target[..queryStart]);
        var pathBaseLength = context.Request.PathBase.Value?.Length ?? 0;
        return path[Math.Min(path.Length, pathBaseLength)..];
    }

    // Proxies can send an absolute URL, such as http://host/base/v1/locks/NAME (RFC 9112, section 3.2.2).
    private static string RemoveSchemeAndHost(string target)
    {
        var schemeEnd = target.StartsWith('/') ? -1 : target.IndexOf("://", StringComparison.Ordinal);
        if (schemeEnd <= 0)
            return target;

        var pathStart = target.IndexOf('/', schemeEnd + "://".Length);
        return pathStart > 0 ? target[pathStart..] : "/";
    }
}
