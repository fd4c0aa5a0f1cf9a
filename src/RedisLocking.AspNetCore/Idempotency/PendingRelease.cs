using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Allows the release of a <c>[Locked]</c> lock and the storing of the response to share a round trip. The client still receives the response only
/// after both have completed. It's used only if no middleware runs between the two, because such middleware might rely on the lock being released.
/// </summary>
internal sealed class PendingRelease(CapturedResponse response)
{
    public Task Completion { get; set; } = Task.CompletedTask;

    private bool DefersEnd => response.DefersEnd;

    /// <summary>Returns the request's instance, or null if the release must be awaited immediately.</summary>
    public static PendingRelease? Find(HttpContext context) => PendingResponse.Find(context)?.PendingRelease is { DefersEnd: true } release ? release : null;
}
