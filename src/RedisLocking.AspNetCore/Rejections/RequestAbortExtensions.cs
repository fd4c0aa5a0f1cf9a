using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Distinguishes a client disconnect from a request timeout. Both cancel <see cref="HttpContext.RequestAborted"/>.</summary>
internal static class RequestAbortExtensions
{
    /// <summary>Determines whether the client has disconnected. After a timeout, the exception must propagate so that the middleware returns 504.</summary>
    public static bool HasClientDisconnected(this HttpContext context) => context.RequestAborted.IsCancellationRequested && !context.HasTimedOut();

    public static bool HasTimedOut(this HttpContext context) =>
        context.Features.Get<IHttpRequestTimeoutFeature>() is { RequestTimeoutToken.IsCancellationRequested: true };
}
