using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Makes the status code of a buffered response read-only if the endpoint throws after its first write. An error handler that sets the status code
/// then fails, as it would for an unbuffered response. Otherwise, it would append its output to the partial response, and the result would be stored.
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

    /// <summary>Records an exception of the handler, and freezes the status of a captured response if the handler has already written to it.</summary>
    /// <param name="context">The request.</param>
    /// <param name="failure">The exception that the handler threw, or null if it succeeded.</param>
    public static void OnHandlerCompleted(HttpContext context, Exception? failure)
    {
        if (failure is null)
            return;

        PendingResponse.Find(context)?.HasHandlerThrown = true;
        if (context.Features.Get<IHttpResponseFeature>() is CapturedResponseFeature head)
            head.FreezeIfStarted();
    }
}
