using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using RedisLocking.Optimistic;

namespace RedisLocking.Server.Problems;

/// <summary>The error responses, each with a fixed text (RFC 9457).</summary>
internal static class ServiceProblems
{
    /// <summary>When to try again, if nothing more precise is known.</summary>
    public static readonly TimeSpan UsualPause = TimeSpan.FromSeconds(1);

    public static ProblemHttpResult Conflict(HttpContext context) => Later(
        context, StatusCodes.Status409Conflict, ProblemCodes.Conflict, "The lock is held", "Somebody else holds the lock, and held it for the whole wait of the request.");

    public static ProblemHttpResult SomebodyElseLeads(HttpContext context) => Later(
        context, StatusCodes.Status409Conflict, ProblemCodes.Conflict, "Somebody else leads", "Somebody else leads, and led for the whole wait of the request.");

    public static ProblemHttpResult Unavailable(HttpContext context) => Later(
        context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "The locks are unavailable", "The store of the locks did not answer. It is unknown whether the request was carried out. Try again.");

    public static ProblemHttpResult CommandRefused(HttpContext context) => Later(
        context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "Redis refuses a command", "The request fails until Redis allows a command that it needs. The log of the service has the details.");

    /// <summary>The status is not 507, because clients of locks try again only after a 503, and leases that end make room by themselves.</summary>
    public static ProblemHttpResult NoRoomForLocks(HttpContext context) => Later(
        context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.StoreFull, "Redis is full",
        $"Redis has reached its maxmemory and grants no lock. Leases can still be renewed and released. {ProblemException.CureOfFull}");

    public static ProblemHttpResult Stopping(HttpContext context) => Later(
        context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "This server is stopping", "The request was waiting, and has taken nothing. Try again, and another server will answer.");

    public static ProblemHttpResult TooManyWait(HttpContext context, int maxCount) => Later(
        context, StatusCodes.Status429TooManyRequests, ProblemCodes.TooManyRequests, "Too many requests wait",
        $"This service instance has reached its limit of {maxCount} waiting requests and streams, or the memory limit for them. " +
        "Try again later, or without a wait.");

    public static ProblemHttpResult TooManyListen(HttpContext context, int most) => Later(
        context, StatusCodes.Status429TooManyRequests, ProblemCodes.TooManyRequests, "Too many listen", $"{most} clients already listen to the events of this server, which is the limit. Try again later.");

    /// <param name="message">The kind of the lock, and the requested kind.</param>
    public static ProblemHttpResult OtherKind(string message) => Of(
        StatusCodes.Status422UnprocessableEntity, ProblemCodes.OtherKind, "The lock is of another kind", message);

    public static ProblemHttpResult InProgress(HttpContext context) => Later(
        context, StatusCodes.Status409Conflict, ProblemCodes.RequestInProgress, "The first request is not done yet",
        "A request with this Idempotency-Key is in progress. Repeat your call to get the outcome.");

    public static ProblemHttpResult LeaseGone() => Of(
        StatusCodes.Status410Gone, ProblemCodes.LeaseGone, "The lease has ended", "Its TTL has passed, it was released, or an administrator took the lock away. Somebody else may hold the lock now.");

    public static ProblemHttpResult RequestOver() => Of(
        StatusCodes.Status410Gone, ProblemCodes.LeaseGone, "The request is over",
        "The lease of the first request with this Idempotency-Key has ended, or that request was withdrawn. A new request needs a new key.");

    public static ProblemHttpResult NotHeld() => Of(StatusCodes.Status404NotFound, ProblemCodes.NotFound, "The lock is free", "Nobody holds the lock.");

    public static ProblemHttpResult OtherHolder() => Of(
        StatusCodes.Status410Gone, ProblemCodes.LeaseGone, "The lease has ended", "The lease that the query names does not hold the lock. Nothing was taken away.");

    public static ProblemHttpResult NobodyLeads() => Of(StatusCodes.Status404NotFound, ProblemCodes.NotFound, "Nobody leads", "Nobody leads the election, or its leader has not proclaimed a value yet.");

    public static ProblemHttpResult OtherPrefix() => Of(
        StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "Not with this API key", "The API key does not allow this name.");

    public static ProblemHttpResult UnrestrictedKeyRequired() => Of(
        StatusCodes.Status403Forbidden, ProblemCodes.Forbidden, "Not with this API key",
        "This operation affects all names, but the API key is restricted to prefixes. Use a key without prefixes.");

    public static ProblemHttpResult NoValue() => Of(StatusCodes.Status404NotFound, ProblemCodes.NotFound, "There is no value", "No value was stored there, or it was deleted.");

    /// <param name="version">The current version. 0 if there is no value.</param>
    public static ProblemHttpResult Stale(long version) => Of(
        StatusCodes.Status412PreconditionFailed, ProblemCodes.Stale, "The value has changed", "Somebody else has changed the value since it was read. Nothing was written. Read it again.", ("version", version));

    /// <param name="left">How many numbers are left.</param>
    public static ProblemHttpResult Exhausted(long left) => Of(
        StatusCodes.Status409Conflict, ProblemCodes.Exhausted, "The sequence is exhausted", "The sequence has fewer numbers left. None was taken.", ("left", left));

    public static ProblemHttpResult NotLast() => Of(
        StatusCodes.Status409Conflict, ProblemCodes.OutOfRange, "The numbers did not come back", "These are not the last numbers that were taken, or the sequence cycles. Nothing was changed.");

    /// <param name="range">The range that the store has for the sequence.</param>
    public static ProblemHttpResult OtherRange(SequenceOptions range) => Of(
        StatusCodes.Status409Conflict, ProblemCodes.OutOfRange, "The sequence has another range", $"The sequence has the range {range}, and the query names another one. Nothing was changed. Leave the range out.");

    /// <summary>The store of the values did not answer.</summary>
    /// <param name="context">The request.</param>
    /// <param name="mayHaveHappened">Whether the request may have been carried out.</param>
    public static ProblemHttpResult StoreUnavailable(HttpContext context, bool mayHaveHappened) => Later(
        context, StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, "The store is unavailable",
        mayHaveHappened ? "The store did not answer. It is unknown whether the request was carried out, completely and once. Check this before you try again." : "The store did not answer. Nothing was changed. Try again.");

    public static ProblemHttpResult Of(int status, string code, string? title, string detail, params ReadOnlySpan<(string Name, object? Value)> more)
    {
        var problem = TypedResults.Problem(detail, statusCode: status, title: title, type: ProblemCodes.TypeOf(code));
        foreach (var (name, value) in more)
            problem.ProblemDetails.Extensions[name] = value;
        return problem;
    }

    private static ProblemHttpResult Later(HttpContext context, int status, string code, string title, string detail)
    {
        SetRetryAfter(context, UsualPause);
        return Of(status, code, title, detail);
    }

    public static void SetRetryAfter(HttpContext context, TimeSpan pause) =>
        context.Response.Headers.RetryAfter = Math.Ceiling(pause.TotalSeconds).ToString(CultureInfo.InvariantCulture);
}
