using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Freezes the status if an endpoint throws after its first write, so that an error handler fails as it would without the capture. Otherwise, the
/// error handler would append to the partial response, and the result would be stored.
/// </summary>
internal static class PartialResponseGuard
{
    /// <summary>Wraps the endpoint in a delegate that freezes the status if the endpoint throws.</summary>
    public static RequestDelegate Wrap(RequestDelegate run) => async context =>
    {
        try
        {
            await run(context).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            OnHandlerCompleted(context, failure);
            throw;
        }
    };

    /// <summary>Freezes the status of a captured response if the handler has thrown after its first write.</summary>
    /// <param name="context">The request.</param>
    /// <param name="failure">The exception that the handler threw, or null if it succeeded.</param>
    public static void OnHandlerCompleted(HttpContext context, Exception? failure)
    {
        if (failure is not null && context.Features.Get<IHttpResponseFeature>() is CapturedResponseFeature head)
            head.FreezeIfStarted();
    }
}
