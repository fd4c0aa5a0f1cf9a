using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;

namespace RedisLocking.AspNetCore.Rejections;

internal static class HangUps
{
    /// <summary>A request timeout cancels the same token as a hang-up. Its middleware needs the exception, to answer 504.</summary>
    public static bool HasClientHungUp(this HttpContext context) => context.RequestAborted.IsCancellationRequested && !context.HasTimedOut();

    public static bool HasTimedOut(this HttpContext context) => context.Features.Get<IHttpRequestTimeoutFeature>() is { RequestTimeoutToken.IsCancellationRequested: true };
}
