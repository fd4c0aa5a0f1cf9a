using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Contains a form that middleware has read without buffering, so that the body appears empty and only the parsed form can be compared.</summary>
/// <remarks>
/// The form's digest is part of the <see cref="RequestFingerprint"/>. The names and digests of the records are computed from the empty body, because
/// every version must find the same records.
/// </remarks>
internal sealed record ConsumedFormFeature(IFormCollection Form)
{
    /// <summary>Adds the feature if the request's form was consumed. Call this before enabling buffering, which hides that.</summary>
    public static void AttachIfConsumed(HttpContext context)
    {
        // HttpRequest.Form would read an unread form, and throws if the antiforgery token is invalid.
        if (!context.Request.Body.CanSeek && context.Features.Get<IFormFeature>()?.Form is { } form)
            context.Features.Set(new ConsumedFormFeature(form));
    }
}
