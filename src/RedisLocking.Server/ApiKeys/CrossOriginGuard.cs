using RedisLocking.Server.Problems;

namespace RedisLocking.Server.ApiKeys;

/// <summary>
/// Rejects state-changing cross-origin requests when the service allows anonymous access. Otherwise, any page in a developer's browser could force-release
/// locks. With API keys, such a page has no key and is denied anyway.
/// </summary>
internal sealed class CrossOriginGuard(ApiKeyRing keys)
{
    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var method = context.Request.Method;
        var isSafeMethod = HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method);
        if (!keys.AllowsAnonymous || isSafeMethod || !IsCrossOrigin(context.Request))
            return next(context);
        throw new ProblemException(
            StatusCodes.Status403Forbidden,
            ProblemCodes.Forbidden,
            "The request was sent by a web page of another origin, and the service has no API keys to authenticate it. "
            + "If it's your page, configure the proxy to forward the Host header, or use API keys.");
    }

    /// <summary>
    /// Determines whether a request is cross-origin. It uses <c>Sec-Fetch-Site</c>, which browsers send only on secure connections, and otherwise compares the
    /// <c>Origin</c> and <c>Host</c> headers.
    /// </summary>
    private static bool IsCrossOrigin(HttpRequest request)
    {
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site.Length > 0)
            return site is not ("same-origin" or "none");
        var origin = request.Headers.Origin.ToString();
        if (origin.Length == 0)
            return false;
        var isSameHost = Uri.TryCreate(origin, UriKind.Absolute, out var page) && page.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase);
        return !isSameHost;
    }
}
