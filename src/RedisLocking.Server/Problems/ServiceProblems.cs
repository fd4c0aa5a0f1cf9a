using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using RedisLocking.AspNetCore.Optimistic;
using RedisLocking.Optimistic;

namespace RedisLocking.Server.Problems;

/// <summary>Creates the problem details responses of the service (RFC 9457).</summary>
internal static class ServiceProblems
{
    /// <summary>The default value of the Retry-After header.</summary>
    public static readonly TimeSpan DefaultRetryAfter = TimeSpan.FromSeconds(1);

    public static ProblemHttpResult Conflict(HttpContext context) => CreateRetryable(
        context, StatusCodes.Status409Conflict, ProblemCodes.Conflict, "The lock is held", "Another caller held the lock for the entire wait of the request.");

    public static ProblemHttpResult LeaderExists(HttpContext context) => CreateRetryable(
        context,
        StatusCodes.Status409Conflict,
        ProblemCodes.Conflict,
        "Another candidate is the leader",
        "Another candidate was the leader for the entire wait of the request.");

    public static ProblemHttpResult Unavailable(HttpContext context) => CreateRetryable(
        context,
        StatusCodes.Status503ServiceUnavailable,
        ProblemCodes.Unavailable,
        "The locks are unavailable",
        "The lock store did not respond. It is unknown whether the request was applied. Try again.");

    public static ProblemHttpResult UnsafeEvictionPolicy(HttpContext context) => CreateRetryable(
        context,
        StatusCodes.Status503ServiceUnavailable,
        ProblemCodes.Unavailable,
        "Redis can evict held locks",
        "No lock can be acquired until the maxmemory-policy of Redis is set to noeviction.");

    public static ProblemHttpResult CommandRejected(HttpContext context) => CreateRetryable(
        context,
        StatusCodes.Status503ServiceUnavailable,
        ProblemCodes.Unavailable,
        "Redis rejected a command",
        "The request fails until Redis allows a command that it requires. See the log of the service for details.");

    /// <summary>
    /// Creates the response for a lock that doesn't fit in the memory of Redis. The status is 503 instead of 507, because lock clients retry only after a
    /// 503, and memory becomes available as leases end.
    /// </summary>
    public static ProblemHttpResult OutOfMemory(HttpContext context) => CreateRetryable(
        context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.StoreFull, "Redis is full",
        $"Redis has reached its maxmemory, so no lock can be acquired. Leases can still be renewed and released. {ProblemException.OutOfMemoryAdvice}");

    public static ProblemHttpResult ShuttingDown(HttpContext context) => CreateRetryable(
        context,
        StatusCodes.Status503ServiceUnavailable,
        ProblemCodes.Unavailable,
        "The service instance is shutting down",
        "The waiting request was canceled and acquired nothing. Try again, so that another instance processes it.");

    public static ProblemHttpResult ApiKeyChanged(HttpContext context) => CreateRetryable(
        context,
        StatusCodes.Status503ServiceUnavailable,
        ProblemCodes.Unavailable,
        "The permissions of the API key have changed",
        "The waiting request was canceled and acquired nothing. Try again, so that the new permissions apply.");

    public static ProblemHttpResult TooManyWaiters(HttpContext context, int maxCount) => CreateRetryable(
        context, StatusCodes.Status429TooManyRequests, ProblemCodes.TooManyRequests, "Too many waiting requests",
        $"This service instance has reached its limit of {maxCount} waiting requests and streams, or the memory limit for them. " +
        "Try again later, or without a wait.");

    public static ProblemHttpResult TooManyListeners(HttpContext context, int maxCount) => CreateRetryable(
        context,
        StatusCodes.Status429TooManyRequests,
        ProblemCodes.TooManyRequests,
        "Too many event streams",
        $"This service instance has reached its limit of {maxCount} event streams. Try again later.");

    /// <summary>Creates the response for a lock that is held as a different lock type.</summary>
    /// <param name="message">A message with the held and the requested lock type.</param>
    public static ProblemHttpResult LockTypeMismatch(string message) => Create(
        StatusCodes.Status422UnprocessableEntity, ProblemCodes.OtherKind, "The lock is held as a different type", message);

    public static ProblemHttpResult InProgress(HttpContext context) => CreateRetryable(
        context, StatusCodes.Status409Conflict, ProblemCodes.RequestInProgress, "The first request is still in progress",
        "A request with this Idempotency-Key is in progress. Retry to get its outcome.");

    public static ProblemHttpResult LeaseGone() => Create(
        StatusCodes.Status410Gone,
        ProblemCodes.LeaseGone,
        "The lease is no longer valid",
        "The lease expired, was released, or was force-released by an administrator. Another caller might hold the lock.");

    public static ProblemHttpResult RequestFinished() => Create(
        StatusCodes.Status410Gone, ProblemCodes.LeaseGone, "The request is no longer valid",
        "The lease of the first request with this Idempotency-Key is no longer valid, or that request was withdrawn. Use a new key for a new request.");

    public static ProblemHttpResult NotHeld() => Create(StatusCodes.Status404NotFound, ProblemCodes.NotFound, "The lock is free", "The lock has no holder.");

    public static ProblemHttpResult NotHolder() => Create(
        StatusCodes.Status410Gone,
        ProblemCodes.LeaseGone,
        "The lease is no longer valid",
        "The lease in the query does not hold the lock. Nothing was released.");

    public static ProblemHttpResult NoLeader() => Create(
        StatusCodes.Status404NotFound, ProblemCodes.NotFound, "There is no leader", "The election has no leader, or the leader has no value yet.");

    public static ProblemHttpResult NameNotAllowed() => Create(
        StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "Access denied", "The API key does not allow this name.");

    public static ProblemHttpResult LockNoLongerAllowed() => Create(
        StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "Access denied", "The API key was changed during the wait, and no longer allows this lock.");

    public static ProblemHttpResult UnrestrictedKeyRequired() => Create(
        StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "Access denied",
        "This operation affects all names, but the API key is restricted to prefixes. Use a key without prefixes.");

    public static ProblemHttpResult NoValue() =>
        Create(StatusCodes.Status404NotFound, ProblemCodes.NotFound, "There is no value", "No value was stored with this key, or it was deleted.");

    /// <summary>Creates the response for a failed version check.</summary>
    /// <param name="version">The current version, or 0 if the value doesn't exist.</param>
    public static ProblemHttpResult Stale(long version) => Create(
        StatusCodes.Status412PreconditionFailed,
        ProblemCodes.Stale,
        "The value has changed",
        "The value was changed after it was read. Nothing was written. Read it again.",
        ("version", version));

    /// <summary>Creates the response for an <c>If-Match</c> tag that isn't a version.</summary>
    /// <param name="version">The current version, or 0 if the value doesn't exist.</param>
    public static ProblemHttpResult ForeignTag(long version) =>
        Create(StatusCodes.Status412PreconditionFailed, ProblemCodes.Stale, ETags.ForeignTagTitle, ETags.ForeignTagDetail, ("version", version));

    /// <summary>Creates the response for a sequence with too few numbers.</summary>
    /// <param name="left">The count of remaining numbers.</param>
    public static ProblemHttpResult Exhausted(long left) => Create(
        StatusCodes.Status409Conflict,
        ProblemCodes.Exhausted,
        "The sequence is exhausted",
        "The sequence has fewer numbers left than were requested. No numbers were taken.",
        ("left", left));

    public static ProblemHttpResult NumbersNotReturned() => Create(
        StatusCodes.Status409Conflict,
        ProblemCodes.OutOfRange,
        "The numbers were not returned",
        "These are not the last numbers that were taken, or the sequence cycles. Nothing was changed.");

    /// <summary>Creates the response for a query whose range doesn't match the sequence.</summary>
    /// <param name="range">The stored range of the sequence.</param>
    public static ProblemHttpResult RangeMismatch(SequenceOptions range) => Create(
        StatusCodes.Status409Conflict,
        ProblemCodes.OutOfRange,
        "The sequence has a different range",
        $"The sequence has the range {range}, but the query specifies a different one. Nothing was changed. Omit the range from the query.");

    /// <summary>Creates the response for a versioned store that didn't respond.</summary>
    /// <param name="context">The request.</param>
    /// <param name="mayHaveHappened">Whether the request might have been applied.</param>
    public static ProblemHttpResult StoreUnavailable(HttpContext context, bool mayHaveHappened)
    {
        var detail = mayHaveHappened
            ? "The store did not respond. It is unknown whether the request was applied. If it was, it was applied completely and once. "
                + "Check this before you try again."
            : "The store did not respond. Nothing was changed. Try again.";
        return CreateRetryable(context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "The store is unavailable", detail);
    }

    public static ProblemHttpResult Create(int status, string code, string? title, string detail, params ReadOnlySpan<(string Name, object? Value)> extensions)
    {
        var problem = TypedResults.Problem(detail, statusCode: status, title: title, type: ProblemCodes.GetTypeUri(code));
        foreach (var (name, value) in extensions)
            problem.ProblemDetails.Extensions[name] = value;
        return problem;
    }

    private static ProblemHttpResult CreateRetryable(HttpContext context, int status, string code, string title, string detail)
    {
        SetRetryAfter(context, DefaultRetryAfter);
        return Create(status, code, title, detail);
    }

    public static void SetRetryAfter(HttpContext context, TimeSpan delay) =>
        context.Response.Headers.RetryAfter = Math.Ceiling(delay.TotalSeconds).ToString(CultureInfo.InvariantCulture);
}
