using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Optimistic;

/// <summary>The metadata of an endpoint that has <c>RequireIfMatch</c>.</summary>
/// <param name="bindsIfMatch">Whether the handler has an <c>IfMatch</c> parameter.</param>
internal sealed class IfMatchRequirement(bool bindsIfMatch)
{
    // A handler that reads If-Match itself might ignore If-None-Match, and would then overwrite the entry unconditionally.
    public bool IsMetBy(HttpRequest request) => request.Headers.IfMatch.Count > 0 || (bindsIfMatch && ETags.IsCreateOnly(request));

    /// <summary>Runs the request if it has a precondition. Otherwise, returns 428.</summary>
    public Task RunOrRejectAsync(HttpContext context, RequestDelegate next) =>
        IsMetBy(context.Request) ? next(context) : VersionResponses.WriteMissingVersionAsync(context);
}
