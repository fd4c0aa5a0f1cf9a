using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking;

/// <summary>Provides information about a rejected request to <see cref="LockingOptions.OnRejected"/>.</summary>
public sealed class LockRejectedContext
{
    internal LockRejectedContext(HttpContext httpContext, LockRejectionReason reason, ProblemDetails problemDetails, TimeSpan? retryAfter)
    {
        HttpContext = httpContext;
        Reason = reason;
        ProblemDetails = problemDetails;
        RetryAfter = retryAfter;
    }

    /// <summary>Gets the context of the request. The status code and the <c>Retry-After</c> header of the response are already set.</summary>
    public HttpContext HttpContext { get; }

    /// <summary>Gets the reason that the request was rejected.</summary>
    public LockRejectionReason Reason { get; }

    /// <summary>
    /// Gets the problem details that are written to the response, unless the callback writes a response itself. They never contain a lock name, a
    /// lock holder, or a request value.
    /// </summary>
    public ProblemDetails ProblemDetails { get; }

    /// <summary>Gets how long the client should wait before it retries, or null if a retry wouldn't help.</summary>
    public TimeSpan? RetryAfter { get; }
}
