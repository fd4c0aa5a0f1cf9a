using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Fixes the status of an endpoint that throws after its first write. An error handler then fails as it does on a server. Otherwise it would
/// write into half an answer, which would be stored.
/// </summary>
internal static class HalfAnswers
{
    /// <summary>Returns what runs the endpoint, and notices its failure.</summary>
    public static RequestDelegate Watch(RequestDelegate run) => async context =>
    {
        try
        {
            await run(context).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            OnEnd(context, failure);
            throw;
        }
    };

    /// <param name="context">The request.</param>
    /// <param name="failure">What the handler has thrown, or null.</param>
    public static void OnEnd(HttpContext context, Exception? failure)
    {
        if (failure is not null && context.Features.Get<IHttpResponseFeature>() is CapturedHead head)
            head.FixIfStarted();
    }
}
