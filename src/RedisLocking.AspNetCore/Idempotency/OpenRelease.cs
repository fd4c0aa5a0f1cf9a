using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Lets the release of <c>[Locked]</c> and the storing of the answer share a round trip. The client still gets its answer after both.
/// It exists only if no middleware runs between the two, because such middleware may rely on the end of the lock.
/// </summary>
internal sealed class OpenRelease(CapturedResponse response)
{
    public Task Answered { get; set; } = Task.CompletedTask;

    private bool HoldsEnd => response.HoldsEnd;

    /// <summary>Returns null if the release must be awaited at once.</summary>
    public static OpenRelease? Of(HttpContext context) => PendingAnswer.Of(context)?.OpenRelease is { HoldsEnd: true } release ? release : null;
}
