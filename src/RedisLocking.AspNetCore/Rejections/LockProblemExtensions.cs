using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Rejections;

namespace RedisLocking;

/// <summary>Provides extension methods for applications that handle all exceptions in custom middleware or filters.</summary>
public static class LockProblemExtensions
{
    /// <summary>
    /// Creates problem details for a lock exception, without writing to the response. The status is <c>LockingOptions.RejectionStatusCode</c> (409 by
    /// default) for a conflict, 503 for a lost lease or an unavailable lock store, and 400 for a value that can't be used in a lock name.
    /// </summary>
    /// <param name="exception">The exception that was caught.</param>
    /// <param name="context">The context of the request.</param>
    /// <returns>The problem details, or null for any other exception, including one that indicates incorrect use of locks.</returns>
    /// <remarks>The problem details never contain a lock name or a request value.</remarks>
    public static ProblemDetails? ToLockProblem(this Exception exception, HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(exception);
        ArgumentNullException.ThrowIfNull(context);

        // In a unit test of middleware, the context might have no services.
        var options = context.RequestServices?.GetService<IOptions<LockingOptions>>()?.Value ?? new LockingOptions();
        return Rejection.FromException(exception, context, options) is { } rejection ? TypedResults.Problem(rejection.ToProblem()).ProblemDetails : null;
    }
}
