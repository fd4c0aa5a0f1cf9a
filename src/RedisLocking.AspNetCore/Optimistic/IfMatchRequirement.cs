using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Optimistic;

/// <summary>The metadata of an endpoint that has <c>RequireIfMatch</c>.</summary>
/// <param name="bindsIfMatch">Whether the handler has an <c>IfMatch</c> parameter.</param>
internal sealed class IfMatchRequirement(bool bindsIfMatch)
{
    /// <summary>Runs the request if it has a precondition. Otherwise, returns 428, which isn't stored for the request's idempotency key.</summary>
    public Task RunOrRejectAsync(HttpContext context, RequestDelegate next)
    {
        // A handler that reads If-Match itself might ignore If-None-Match, and would then overwrite the entry unconditionally.
        var hasPrecondition = context.Request.Headers.IfMatch.Count > 0 || (bindsIfMatch && ETags.IsCreateOnly(context.Request));
        if (hasPrecondition)
            return next(context);

        context.DoNotKeepAnswer();
        return VersionResponses.WriteMissingVersionAsync(context);
    }
}
