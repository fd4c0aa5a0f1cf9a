using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Lets the locking middleware start to release a <c>[Locked]</c> lock without awaiting the release, so that the idempotency middleware can store the
/// response in the same round trip. The client still receives the response only after both operations have completed. This type is used only if no
/// other middleware runs between the two, because such middleware might rely on the lock being released.
/// </summary>
internal sealed class PendingRelease(CapturedResponse response)
{
    /// <summary>Gets or sets the release that the locking middleware has started. It's awaited before the response is sent.</summary>
    public Task Completion { get; set; } = Task.CompletedTask;

    /// <inheritdoc cref="CapturedResponse.DefersEnd"/>
    private bool DefersEnd => response.DefersEnd;

    /// <summary>Returns the request's instance, or null if the release must be awaited immediately.</summary>
    public static PendingRelease? Find(HttpContext context)
    {
        var release = PendingResponse.Find(context)?.PendingRelease;

        // A client that sees the end of the response early could send its next request before the lock is released.
        return release is { DefersEnd: true } ? release : null;
    }
}
