using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Detects that an endpoint filter of a minimal API has responded without calling the handler.</summary>
/// <remarks>
/// No filter can be placed directly before the handler. However, ASP.NET Core reads the status code at that point, so the handler hasn't run if the
/// filters return without such a read. If a filter reads the status code itself, the handler is assumed to have run, because it must not run twice.
/// </remarks>
internal sealed class SkippedHandlerDetector
{
    private readonly PendingResponse _pending;
    private readonly CapturedResponseFeature _response;

    private SkippedHandlerDetector(PendingResponse pending, CapturedResponseFeature response)
    {
        _pending = pending;
        _response = response;
    }

    /// <summary>Starts the detection before the filters run. Returns null if the request has no key, or if middleware has replaced its response.</summary>
    public static SkippedHandlerDetector? Start(HttpContext context)
    {
        if (PendingResponse.Find(context) is not { } pending || context.Features.Get<IHttpResponseFeature>() is not CapturedResponseFeature response)
            return null;

        response.WasStatusRead = false;
        return new SkippedHandlerDetector(pending, response);
    }

    /// <summary>Records the result after the filters have returned, and before their result is executed.</summary>
    public void Complete() => _pending.WasHandlerSkipped = !_response.WasStatusRead;
}
