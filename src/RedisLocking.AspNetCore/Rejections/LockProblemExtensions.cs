using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Rejections;

namespace RedisLocking;

/// <summary>For an application whose own middleware or filter answers all exceptions.</summary>
public static class LockProblemExtensions
{
    /// <summary>
    /// Returns the status and the texts for an exception of a lock: 409 for a conflict, 503 for a lost lease or a store that does not answer,
    /// and 400 for a value that cannot name a lock. Returns null for any other exception. It writes nothing.
    /// </summary>
    /// <param name="exception">The exception that was caught.</param>
    /// <param name="context">The request.</param>
    /// <remarks>The problem contains neither the name of a lock nor a value of the request.</remarks>
    public static ProblemDetails? ToLockProblem(this Exception exception, HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(exception);
        ArgumentNullException.ThrowIfNull(context);

        // The unit test of a middleware has a request without services.
        var options = context.RequestServices?.GetService<IOptions<LockingOptions>>()?.Value ?? new LockingOptions();
        return Rejection.Of(exception, context, options) is { } rejection ? TypedResults.Problem(rejection.ToProblem()).ProblemDetails : null;
    }
}
