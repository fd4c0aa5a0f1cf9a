using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Problems;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>What a refused client is told.</summary>
internal sealed record Rejection(LockRejectionReason Reason, int StatusCode, string? Title, string Detail, TimeSpan? RetryAfter = null)
{
    /// <summary>When to try again, if no policy says it.</summary>
    public static readonly TimeSpan UsualHint = new LockPolicy().RetryAfter;

    public static Rejection Conflict(LockingOptions options, TimeSpan retryAfter) => new(
        LockRejectionReason.Conflict, options.RejectionStatusCode,
        "Another request is being processed", "A request that must not run beside this one is being processed. Try again in a moment.", retryAfter);

    public static Rejection Unavailable(TimeSpan retryAfter) => new(
        LockRejectionReason.Unavailable, StatusCodes.Status503ServiceUnavailable,
        "Locking is unavailable", "It is unknown whether this request may be processed now. Try again in a moment.", retryAfter);

    public static Rejection Invalid(HttpContext context, UnusableRequest unusable, LockRejectionReason reason = LockRejectionReason.InvalidRequest) =>
        new(reason, unusable.StatusCode, Title: null, ProblemPage.IsFor(context.Request) ? unusable.WhyForPeople : unusable.Why);

    /// <summary>Returns null for an exception of the application, and for a mistake in its use of locks.</summary>
    public static Rejection? Of(Exception exception, HttpContext context, LockingOptions options) => exception switch
    {
        LockConflictException conflict => Conflict(options, conflict.RetryAfter ?? UsualHint),

        // A handler that finds its lease lost has stopped before the important write, so the client may try again.
        LockUnavailableException or LockLostException => Unavailable(UsualHint),

        // From a message that an endpoint has sent. The text names the placeholder, and never contains the value.
        LockTemplateValueException unusable => Invalid(context, UnusableRequest.Of(unusable)!),
        _ => null,
    };

    public ProblemDetails ToProblem() => new() { Status = StatusCode, Title = Title, Detail = Detail };
}
